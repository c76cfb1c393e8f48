/** A program's `NODE_OPTIONS` preloads nothing, since most preloads are tracers or loaders that cannot run on a host. */
import { warnOnce } from '../../service/guard/warn.ts'
import { runHandler } from '../../service/owner.ts'
import type { SimulatedNode } from '../answers.ts'

const PRELOAD = /(?:^|\s)"?(?:-r|--require|--import|--(?:experimental[-_])?loader)"?(?:=|\s+)("[^"]*"|\S+)/g

function preloadsIn(options: string = ''): string[] {
  return [...options.matchAll(PRELOAD)].map(([, module = '']) => module.replaceAll('"', ''))
}

export function warnOfPreloads({ name, host }: SimulatedNode): void {
  const options = host.control.program?.env['NODE_OPTIONS']
  if (options === undefined) return
  // Those that a test passes on with its own environment belong to its runner.
  const inherited = preloadsIn(runHandler(() => process.env['NODE_OPTIONS']))
  const own = preloadsIn(options).filter((module) => !inherited.includes(module))
  if (own.length === 0) return
  warnOnce(
    'NODE_OPTIONS',
    `${name} runs without ${own.join(' and ')}, because a simulated program ignores the preloads in NODE_OPTIONS. Import what it needs at the top of its entry file.`,
  )
}
