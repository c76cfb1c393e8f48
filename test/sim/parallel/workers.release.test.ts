/** What the workers of a search inherit from a real process, and what they report to it. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { Project } from '../../package/packed.ts'
import { ROOT } from '../../repository.ts'

const project = new Project()
mkdirSync(join(project.folder, 'node_modules'))
symlinkSync(ROOT, join(project.folder, 'node_modules/rollcall'), 'junction')
afterAll(() => project[Symbol.dispose]())

const HEAD = "import { checkProperty } from 'rollcall/sim'; import { isMainThread } from 'node:worker_threads'\n"
const SMALL = "members: 2, runs: 2, faults: ['partition']"

function node(...words) {
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { cwd: project.folder, encoding: 'utf8' })
  expect(status, stdout + stderr).toBe(0)
  return stdout
}

function search(module, ...words) {
  project.write('a.sim.mjs', HEAD + module)
  project.write(
    'main.mjs',
    `${HEAD}await checkProperty('a.sim.mjs', { workers: 2 }).then(() => 'passed', String).then(console.log)`,
  )
  return node('main.mjs', ...words)
}

it('gives workers the command line', () => {
  const module = `if (process.argv.slice(2).join() !== '--next,7') throw new Error('lost'); export default { ${SMALL} }`
  expect(search(module, '--next', '7')).toBe('passed\n')
})

it('starts no search in a worker whose module is also a test', () => {
  project.write(
    'self.mjs',
    `${HEAD}const options = { ${SMALL}, finally: { wait: () => isMainThread || late } }
    const late = new Promise((resolve) => setTimeout(resolve, 1500))
    export default options
    if (isMainThread) void checkProperty(import.meta.url, { workers: 2 }).then(({ runs }) => console.log(runs))
    else for (const nested of [checkProperty(import.meta.url, { timeLimitMs: 1 }), checkProperty({ timeLimitMs: 1 })])
      nested.finally(() => process.exit(3))`,
  )
  expect(node('self.mjs')).toBe('2\n')
})

it('loads a module that awaits a search of its own', () => {
  expect(search(`const { runs } = await checkProperty({ ${SMALL} }); export default { ${SMALL}, runs }`)).toBe(
    'passed\n',
  )
})

it.each(["import './store.js'", "import '@/store'", "import './node_modules'", 'enum Kind {}'])(
  'names tsx for %s',
  (code) => {
    expect(search(code)).toContain("NODE_OPTIONS='--import tsx'")
  },
)

it('keeps the warnings of a swarm through its saved result', () => {
  const command = (line) => node(join(ROOT, 'dist/sim/cli/main.js'), ...line.split(' '))
  const merged = (flags) => {
    project.write('result.json', command(`swarm ${flags} --seeds 1..2 --workers 1 --replays 0 --json`))
    return command('merge result.json').replaceAll(/\s+/g, ' ')
  }
  project.write('idle.mjs', "console.error('URL is not set')")
  expect(merged('--program idle.mjs --may-exit')).toMatch(
    /Warning: The programs did nothing.*code 0 \(stderr: URL is not set\)/,
  )
  // The flags of a swarm are not the service's, so its workers get none.
  project.write(
    'store.mjs',
    `export default { ${SMALL}, service: () => ({ read() {} }), calls: ['read'], rollout: {},
      call: (store, name) => store[process.argv[2] ?? name]() }`,
  )
  expect(merged('--service store.mjs')).toContain('Warning: The option rollout had no effect')
})
