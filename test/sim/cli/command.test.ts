import { describe, expect, it } from 'vitest'
import { type Argument, data, parse, range, STATUSES, time } from '../../../src/cli/command.ts'
import { SIMULATOR } from '../../../sim/cli/program.ts'
import { said } from './support.ts'

const ARGUMENTS = Object.entries(SIMULATOR.commands).flatMap(([command, { table }]) => Object.entries<Argument>(table).map(([name, argument]) => ({ command, name, argument })))
const VALUED = ARGUMENTS.filter(({ argument }) => argument.form !== undefined)

describe('The command line', () => {
  it.each(VALUED)('reads the example of --$name of $command, in both ways of writing', ({ command, name, argument: { example = '' } }) => {
    const table = SIMULATOR.commands[command]?.table ?? {}
    const apart = parse(table, [`--${name}`, example])[name]
    expect([apart].flat()).not.toEqual([])
    expect(apart).toBeDefined()
    expect(parse(table, [`--${name}=${example}`])[name]).toEqual(apart)
  })

  it.each([
    ['run --los=5%', '--los=5%: is not recognized; did you mean --loss?'],
    ['run loss 5%', 'loss: is not recognized; did you mean --loss?'],
    ['run --quorum', '--quorum: is not recognized; use one of --seed, --for, --members,'],
    ['run --constructor', '--constructor: is not recognized; use one of'],
    ['run --loss', '--loss: needs a value, such as --loss 5%'],
    ['run --loss --json', '--loss: needs a value, such as --loss 5%'],
    ['run --json=yes', '--json=yes: --json takes no value'],
    ['run --seed 1 --seed 2', '--seed: is given twice'],
    ['run --for 120', '--for 120: needs a time with its unit, such as 500ms, 30s, 2m or 1h'],
    ['swarm --seeds 9..1', '--seeds 9..1: must be a whole number or a range of them, such as 1..1000'],
    ['swarm --workers 0', '--workers 0: must be a whole number from 1 to 1024'],
    ['swarm --members 0..1', '--members 0..1: no scenario can be generated: membersAtLeast must be a whole number from 1 to'],
    ['swarm --kinds rain', '--kinds rain: no scenario can be generated: faults[0] must be one of "loss"'],
    ['swarm --kinds deploy --generator random', '--generator must be targeted for the kinds deploy and blackout'],
    ['swarm --kinds partial-partition --generator random', '--generator must be targeted for the kind partial-partition'],
    ['swarm --kinds firewall --generator random', '--generator must be targeted for the kind firewall'],
    ['swarm --kinds slow-service --generator random', '--generator must be targeted for the kind slow-service'],
    ['swarm --kinds slow-service', 'the kind slow-service needs --service or --program, whose requests it delays'],
    ['swarm --kinds firewall --members 1..2', 'the fault firewall needs at least 3 members'],
    ['run --cut m0/m1@1s..2s,tcp,udp', 'may end only in the options both, stateful, reject, and either tcp or udp'],
    ['swarm --kinds partial-partition --members 1..2', 'a partial partition needs at least 3 members'],
    ['swarm --out package.json/a', '--out package.json/a: ENOTDIR: not a directory'],
    ['swram', 'swram: is not recognized; did you mean swarm?'],
    ['walk', 'walk: is not recognized; use one of run, swarm'],
  ])('refuses "%s": %s', async (line, message) => {
    const { status, output, errors } = await said(line)
    expect([status, output]).toEqual(['usage', ''])
    expect(errors.replaceAll(/\n +/g, ' ')).toContain(message)
  })

  it('turns texts into data, and leaves what it does not know as it is', () => {
    const texts = { '5%': 0.05, '0.5%': 0.005, '20ms': 20, '1.5s': 1500, '0.2..1': [0.2, 1], '20ms..1s': [20, 1000], 7: 7, true: true, '{"a":1}': { a: 1 }, lan: 'lan', '2O0': '2O0' }
    for (const [text, value] of Object.entries(texts)) expect(data(text), text).toEqual(value)
    expect(['500ms', '30s', '2m', '1h'].map(time)).toEqual([500, 30_000, 120_000, 3_600_000])
    expect([range('3..64'), range('7')]).toEqual([[3, 64], [7, 7]])
  })
})

describe('The help', () => {
  it('is there for whoever asks, and for whoever says nothing, which is no use of the program', async () => {
    const [help, nothing] = [await said('--help'), await said('')]
    expect([help.status, nothing.status, nothing.output]).toEqual(['passed', 'usage', help.output])
    expect((await said('-h')).output).toBe(help.output)
    for (const status of SIMULATOR.statuses) expect(help.output).toMatch(new RegExp(`^ +${STATUSES[status].code}  ${status} `, 'm'))
    expect(new Set(SIMULATOR.statuses.map((status) => STATUSES[status].code)).size).toBe(SIMULATOR.statuses.length)
  })

  it('mentions no flag of the keys command', async () => {
    expect((await said('--help')).output).not.toContain('--wait')
  })

  it.each(Object.keys(SIMULATOR.commands))('names every argument of %s with its form', async (command) => {
    const { status, output } = await said(`${command} --loss 5 --help`)
    expect(status).toBe('passed')
    for (const [name, { form }] of Object.entries(SIMULATOR.commands[command]?.table ?? {})) expect(output).toContain(`\n  --${name}${form === undefined ? '\n' : ` ${form}`}`)
  })

  it.each([40, 50, 80])('and every message fits %i columns', async (columns) => {
    for (const line of ['--help', 'run --help', 'swarm --help', 'run --quorum', 'swarm --kinds rain', 'run --set probeInterval=3']) {
      const { output, errors } = await said(line, columns)
      expect(`${output}${errors}`.split('\n').filter((one) => one.length > columns)).toEqual([])
    }
  })

  it('says which version it is', async () => {
    expect(await said('--version')).toMatchObject({ status: 'passed', output: expect.stringMatching(/^rollcall \d+\.\d+\.\d+\n$/) })
  })
})
