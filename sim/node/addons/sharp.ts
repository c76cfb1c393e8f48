/** sharp opens images without `node:fs`. This warns if it writes a real file, or reads one that is not what the host sees. */
import { basename, resolve } from 'node:path'
import { warnOnce } from '../../service/guard/warn.ts'
import { runHandler } from '../../service/owner.ts'
import { answer, type SimulatedNode } from '../answers.ts'
import { layerOf } from '../fs/layer.ts'

interface Operand {
  readonly input?: { readonly file?: string }
}

interface Options extends Operand {
  readonly composite?: readonly Operand[]
  readonly fileOut?: string
}

/** Leaves other addons alone. */
export function watchSharp(exports: object, file: string): void {
  if (!basename(file).startsWith('sharp-')) return
  for (const name of ['metadata', 'pipeline', 'stats']) {
    answer<unknown, [Options, ...unknown[]]>(exports, name, (node, given, _, original) => {
      warnOfFiles(node, given[0])
      return original(...given)
    })
  }
}

function warnOfFiles(node: SimulatedNode, options: Options): void {
  const inputs = [options, ...(options.composite ?? [])].flatMap(({ input }) => input?.file ?? [])
  const path = options.fileOut || inputs.find((input) => differsOnHost(node, input))
  if (path === undefined) return
  warnOnce(
    'the files of sharp',
    `${node.name} opened the real file ${addonPath(path)} with the native addon sharp, which does not see the host's disk. ` +
      'Read and write images with node:fs, and use sharp(buffer) and toBuffer().',
  )
}

function differsOnHost({ host }: SimulatedNode, path: string): boolean {
  return resolve(path) !== addonPath(path) || !layerOf(host.process.disk).lookUp(resolve(path), true).isReal
}

/** An addon keeps the real working directory. */
function addonPath(path: string): string {
  return runHandler(() => resolve(path))
}
