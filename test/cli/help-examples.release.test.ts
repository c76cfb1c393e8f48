/** Each example in a command's help is accepted, by the checks behind the parser too. */
import { writeFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { SIMULATOR } from '../../sim/cli/program.ts'
import { swarmOver } from '../../sim/cli/swarm.ts'
import type { Command } from '../../src/cli/command.ts'
import { runProgram } from '../../src/cli/program.ts'
import { ROLLCALL } from '../../src/cli/rollcall.ts'
import { resolveOptions } from '../../src/cluster/options.ts'
import { Cluster } from '../../src/index.ts'
import { built, fakeConsole } from '../sim/cli/support.ts'
import { answersNode } from '../sim/node/hosts.ts'
import { project } from '../sim/node/projects.ts'

answersNode()

const KEY = 'ab'.repeat(32)
const FILES = {
  'package.json': '{ "type": "module" }',
  'rollcall.key': KEY,
  'scenario.json': '{ "seed": 1, "members": 3, "steps": [] }',
  'server.js': 'setInterval(() => {}, 1000)',
  'shop.sim.js': 'export default { service: () => ({}) }',
}
const folder = project(FILES, afterAll)

beforeAll(() => {
  const before = process.cwd()
  process.chdir(folder)
  return () => process.chdir(before)
})

function flagExamples({ table }: Command): string[] {
  return Object.entries(table)
    .filter(([, { example }]) => example !== undefined)
    .map(([name, { example }]) => `--${name} ${example}${['env', 'arg'].includes(name) ? ' --program server.js' : ''}`)
}

async function execute(program, line: string, { isInterrupted = false } = {}) {
  const console = fakeConsole()
  if (isInterrupted) console.interrupter.abort()
  return { status: await runProgram(program, line.split(' '), console), ...console.written }
}

describe('rollcall-sim accepts', () => {
  const { run, swarm, merge } = SIMULATOR.commands
  const simulator = { ...SIMULATOR, commands: { run, merge, swarm: swarmOver(built('sim/cli/worker.js')) } }

  beforeAll(async () => {
    const results = { 'first.json': '1001', 'shard-1.json': '1..2 --shard 1/2', 'shard-2.json': '1..2 --shard 2/2' }
    for (const [file, seeds] of Object.entries(results)) {
      const { output } = await execute(simulator, `swarm --json --members 3 --length 1s --replays 0 --seeds ${seeds}`)
      writeFileSync(file, output)
    }
  })

  it.each([run.example, ROLLCALL.commands.sim.example.replace('run ', ''), ...flagExamples(run)])(
    'run %s',
    async (line) => {
      // The trace is opened after all checks, so a folder in its place saves playing the scenario.
      const [rest, errors] = line.startsWith('--trace ') ? ['--members 2', /^$/] : ['--trace .', /^--trace \.: E/]
      expect((await execute(simulator, `run ${line} ${rest}`)).errors).toMatch(errors)
    },
  )

  it.each([swarm.example, ...flagExamples(swarm)])('swarm %s', async (line) => {
    const { status, errors } = await execute(simulator, `swarm ${line}`, { isInterrupted: true })
    expect(status, errors).toBe('interrupted')
  })

  it(`merge ${merge.example}`, async () => {
    const { status, errors } = await execute(simulator, `merge ${merge.example}`)
    expect(['passed', 'unproven'], errors).toContain(status)
  })
})

describe('rollcall accepts', () => {
  const members: Cluster[] = []

  beforeAll(async () => {
    vi.stubEnv('ROLLCALL_KEY', KEY)
    vi.stubEnv('ROLLCALL_CLUSTER', 'prod')
    for (const name of ['api-1', 'api-2', 'api-3', 'api-4', 'api-5', 'api-6']) {
      const seeds = members.map(({ self }) => self.address)
      members.push(new Cluster({ name, cluster: 'prod', host: '127.0.0.1', port: 0, keys: KEY, seeds }))
      await members.at(-1).start()
    }
    await Promise.all(members.map((member) => member.waitFor(() => member.size === members.length)))
  })

  afterAll(async () => {
    vi.unstubAllEnvs()
    await Promise.all(members.map((member) => member.close()))
  })

  it.each(Object.entries(ROLLCALL.commands).filter(([name]) => name !== 'sim'))(
    'the examples of %s',
    async (name, command) => {
      // Discovery would reach members that are not this test's.
      const { discover, ...table } = command.table
      expect(resolveOptions({ discover: discover?.example }).discover).toBe(discover?.example)
      const call = `${name} ${command.example}`.replace(/ >.*/, '')
      const flags = flagExamples({ ...command, table }).filter((flag) => !call.includes(flag))
      const line = [call, ...flags].join(' ').replaceAll(/(?:\d+\.){3}\d+(?::\d+)?/g, members[0].self.address)
      const { status, output, errors } = await execute(ROLLCALL, line, { isInterrupted: name === 'watch' })
      expect(status, output + errors).toBe('passed')
    },
  )
})
