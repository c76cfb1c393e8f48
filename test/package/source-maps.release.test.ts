/** The package's source maps have one mapping for each line: enough for a stack, and small once Node has decoded them. */
import { readFileSync } from 'node:fs'
import { SourceMap } from 'node:module'
import { join } from 'node:path'
import { build } from 'rolldown'
import { expect, it } from 'vitest'
import { read, ROOT } from '../repository.ts'
import { output, Project } from './packed.ts'

/** In the repository, `rollcall` resolves to the build. */
const evaluate = (code, ...flags) => output(ROOT, process.execPath, ...flags, '--input-type=module', '--eval', code)

it.each([false, true])('every position of a bundle keeps its file and line, with minify: %s', async (minify) => {
  using project = new Project()
  const file = join(project.folder, 'dist/bundle.js')
  const input = join(ROOT, 'src/cluster/bounds.ts')
  await build({ input, platform: 'node', tsconfig: false, output: { file, minify, sourcemap: true } })
  const lines = readFileSync(file, 'utf8').split('\n')
  function origins() {
    const map = new SourceMap(JSON.parse(readFileSync(`${file}.map`, 'utf8')))
    const entries = lines.flatMap((text, line) => Array.from(text, (_, column) => map.findEntry(line, column)))
    return entries.map(({ originalSource, originalLine }) => `${originalSource}:${originalLine}`)
  }

  const before = origins()
  expect(new Set(before).size).toBeGreaterThan(200)
  await output(project.folder, process.execPath, join(ROOT, '.ci/line-maps.mjs'))
  expect(origins()).toEqual(before)
})

it('a stack names the line of the source that made the call', async () => {
  const mistake = `import { Cluster } from 'rollcall'
    try { new Cluster({ port: -1 }) } catch ({ stack }) { console.log(stack) }`
  const [, line] = /src.api.cluster\.ts:(\d+)/.exec(await evaluate(mistake, '--enable-source-maps'))
  expect(read('src/api/cluster.ts').split('\n')[line - 1]).toContain('resolveOptions')
})

it.runIf(process.platform === 'linux')('source maps add at most 18 MiB to a member that logs an error', async () => {
  const service = String.raw`import { readFileSync } from 'node:fs'
    import { Cluster } from 'rollcall'
    const cluster = new Cluster({ host: '127.0.0.1', port: 0 })
    await cluster.start()
    await cluster.pool({ endpoint: ({ host }) => host }).run(() => {}).catch((error) => console.error(error))
    console.log(/^Anonymous: +(\d+)/m.exec(readFileSync('/proc/self/smaps_rollup', 'utf8'))[1] / 1024)
    await cluster.close()`
  async function privateMiB(...flags) {
    const sizes = []
    for (let count = 0; count < 3; count++) sizes.push(Number(await evaluate(service, ...flags)))
    return Math.min(...sizes)
  }
  expect((await privateMiB('--enable-source-maps')) - (await privateMiB())).toBeLessThanOrEqual(18)
})
