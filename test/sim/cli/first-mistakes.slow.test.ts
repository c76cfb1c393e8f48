import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parseScenario } from '../../../sim/index.ts'
import { MIN_BYTES_PER_MEMBER, MIN_BYTES_PER_PAIR } from '../../../sim/simulation/heap.ts'
import { ROOT } from '../../repository.ts'
import { said } from './support.ts'

const node = (...args) => spawnSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8', timeout: 600_000 })
const evaluate = (flag, code) =>
  node(flag, '--input-type=module', '-e', `import { Simulation } from 'rollcall/sim'\n${code}`)

it.each(['2', '40%'])('--partition %s splits off so many hosts', async (hosts) => {
  const { status, output } = await said(`run --members 5 --partition ${hosts}@1317ms..4129ms --json`)
  expect(status).toBe('passed')
  expect(JSON.parse(output).scenario.steps[0].groups).toEqual([[expect.any(String), expect.any(String)]])
})

it.each([
  ['run --members 3 --partition 3@1s..2s', 'separates nobody; choose fewer hosts'],
  ['run --members 3 --crash m2@1s --partition 2@5s..20s', 'separates nobody; choose fewer hosts'],
  ['run --members 2 --partition m0,m1@1s..2s', 'separates nobody; choose fewer hosts'],
  ['run split.json', 'did you mean --scenario split.json?'],
  ['run --part 2@1s..2s', 'did you mean --partition?'],
  ['run --html no-such-folder/report.html', '--html no-such-folder/report.html: ENOENT'],
])('%s is refused before anything runs', async (line, remedy) => {
  expect(await said(line, 200)).toEqual({ status: 'usage', output: '', errors: expect.stringContaining(remedy) })
})

it('A report that cannot be written does not lose the result', async () => {
  const { status, output, errors } = await said(['run', '--members', '2', '--html', join(ROOT, 'sim')])
  expect([status, output, errors]).toEqual([
    'usage',
    expect.stringContaining('Passed'),
    expect.stringContaining('--html'),
  ])
})

it('help takes a command', async () => {
  expect(await said('help run')).toEqual(await said('run --help'))
  expect(node('dist/src/cli/main.js', 'help', 'sim').stdout).toMatch(/^The simulator/)
})

it('A scenario with names in members is pointed to names', () => {
  expect(() => parseScenario({ seed: 1, members: ['a', 'b'], steps: [] })).toThrow('in the field "names"')
})

it('A size that cannot fit the heap is refused, with the flag that raises the limit', () => {
  const small = '--max-old-space-size=256'
  const stderr = expect.stringContaining('NODE_OPTIONS=--max-old-space-size=')
  expect(node(small, 'dist/sim/cli/main.js', 'run', '--members', '5000')).toMatchObject({ status: 2, stderr })
  expect(evaluate(small, 'new Simulation({ seed: 1, members: 5000, warm: true })')).toMatchObject({ status: 1, stderr })
})

it('The leanest members take more heap than the refusal assumes', () => {
  const { stdout } = evaluate(
    '--expose-gc',
    `const used = () => (gc(), process.memoryUsage().heapUsed)
    const before = used()
    const sim = new Simulation({ seed: 1, members: 200, warm: true, checks: false })
    const created = used()
    await sim.run(0)
    console.log(JSON.stringify([created - before, used() - created, sim.hosts.length]))`,
  )
  const [memberBytes, pairBytes, members] = JSON.parse(stdout)
  expect(memberBytes / members).toBeGreaterThan(2 * MIN_BYTES_PER_MEMBER)
  expect(pairBytes / members ** 2).toBeGreaterThan(2 * MIN_BYTES_PER_PAIR)
})
