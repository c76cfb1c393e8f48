/** The stored verdicts of `.ci/run`, and `--resume`. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { Checkout, sumOfBudgets, summaryOf } from './checkout.ts'
import { read } from '../repository.ts'

const STEPS = ['npm ci', 'types:', 'lint:', 'format:']
const RESUME = ['--resume', ...STEPS]
const [INSTALL, BUILD, TYPES, LINT, FORMAT] = [
  'npm ci\n',
  'npm run build --silent\n',
  'npm run typecheck\n',
  'npm run lint\n',
  'npm run format -- --check\n',
]
const ALL = INSTALL + TYPES + LINT + FORMAT

const inLint = (code) => `if [ "$2" = lint ]; then ${code}; fi`
const verdictsOf = (run) => summaryOf(run).map(({ verdict }) => verdict)

function passedCheckout() {
  const checkout = new Checkout()
  checkout.write('tracked', 'one')
  checkout.git('add', 'tracked')
  expect(checkout.run(STEPS)).toMatchObject({ status: 0, calls: ALL })
  return checkout
}

describe('--resume', () => {
  it('repeats only a failed step, on a new build, and does not count the others as passed', () => {
    const checkout = new Checkout()
    expect(checkout.run(STEPS, inLint('exit 1')).status).toBe(1)
    expect(checkout.run(RESUME, inLint('exit 1'))).toMatchObject({ status: 1, calls: BUILD + LINT })

    const resumed = checkout.run(RESUME)
    expect(resumed).toMatchObject({ status: 0, calls: BUILD + LINT })
    expect(verdictsOf(resumed)).toEqual(['stored', 'stored', 'passed', 'stored'])
    expect(resumed.lines.at(-1)).toBe('1 passed, 0 failed, 3 skipped')
    expect(checkout.run(RESUME)).toMatchObject({ status: 0, calls: '' })
  })

  it.each(['TERM', 'KILL'])('repeats a step that SIG%s interrupted, and goes on after it', (signal) => {
    const checkout = new Checkout()
    expect(checkout.run(STEPS, inLint(`kill -${signal} $RUN_PID`)).status).not.toBe(0)
    expect(checkout.run(RESUME)).toMatchObject({ status: 0, calls: BUILD + LINT + FORMAT })
  })

  it.each([
    ['failed', 'exit 1'],
    ['was interrupted', 'kill $RUN_PID'],
  ])('repeats a step that passed once, and then %s', (_, code) => {
    const checkout = passedCheckout()
    checkout.run(STEPS, inLint(code))
    expect(checkout.run(RESUME).calls).toBe(BUILD + LINT)
  })

  it.each([
    ['changed', (checkout) => checkout.write('tracked', 'two')],
    ['added', (checkout) => checkout.write('with a space', '')],
    ['deleted', (checkout) => rmSync(join(checkout.folder, 'tracked'))],
  ])('repeats every step after a file was %s, without a commit', (_, change) => {
    const checkout = passedCheckout()
    change(checkout)
    expect(checkout.run(RESUME)).toMatchObject({ status: 0, calls: ALL })
  })

  it('repeats nothing after a commit, a change of an ignored file, or a change that was undone', () => {
    const checkout = passedCheckout()
    checkout.git('add', '--all')
    checkout.git('commit', '--quiet', '--message', 'All')
    checkout.write('stubs/ignored', '')
    checkout.write('tracked', 'two')
    checkout.run(RESUME, 'exit 1')
    checkout.write('tracked', 'one')
    expect(checkout.run(RESUME)).toMatchObject({ status: 0, calls: '' })
  })

  it('trusts no step that ended after a file had changed', () => {
    const checkout = new Checkout()
    checkout.write('file', 'one')
    expect(checkout.run(STEPS, inLint('echo two >file')).stdout).toMatch(/^NOTE lint.*files have changed/m)
    checkout.write('file', 'one')
    expect(checkout.run(RESUME).calls).toBe(BUILD + LINT + FORMAT)
  })

  it('keeps the time and the notes of a stored step', () => {
    const checkout = new Checkout()
    const first = checkout.run(STEPS, inLint('sleep 1; echo "NOTE passed only on a retry: a test"'))
    const resumed = checkout.run(RESUME)
    const lint = summaryOf(first)[2]
    expect(lint.seconds).toBeGreaterThan(0)
    expect(summaryOf(resumed)[2]).toEqual({ ...lint, verdict: 'stored' })
    for (const { stdout } of [first, resumed]) expect(stdout).toMatch(/^NOTE lint: .*only on a retry: a test$/m)
  })

  it('repeats a search that is given more time', () => {
    const checkout = new Checkout()
    const search = (minutes) => checkout.run(['search', '--resume', '--from', '7', '--minutes', minutes, 'comparison:'])
    expect(['4', '4', '8'].map((minutes) => verdictsOf(search(minutes)))).toEqual([['passed'], ['stored'], ['passed']])
  })
})

describe("A step's verdict", () => {
  const FILES = {
    'CHANGELOG.md': '',
    'src/index.ts': '',
    'src/docs/pool.md': '',
    'src/docs/lease.md': '',
    'test/ordinary.ts': '',
    'test/adapters/a.release.test.ts': "read('src/docs/pool.md')",
    'test/adapters/b.slow.test.ts': '',
    'test/package/a.release.test.ts': '',
    'test/programs/soak/a.release.test.ts': 'repositoryFiles()',
    'test/programs/hosts/discovery.ts': '',
    'test/programs/hosts/starts.ts': '',
  }
  // The last three use the whole tree: by an unknown form, by their folder, and by listing the files.
  const [HOSTS, ADAPTERS, ...WHOLE] = ['hosts: discovery', 'Socket.IO', 'demo:', 'from a git URL', 'soak: members']
  const EVERY = [HOSTS, ADAPTERS, ...WHOLE]

  function repeatedAfter(change) {
    const checkout = new Checkout(FILES)
    expect(checkout.run(['release', ...EVERY]).status).toBe(0)
    change(checkout)
    const repeated = summaryOf(checkout.run(['release', '--resume', ...EVERY])).filter(
      (step) => step.verdict === 'passed',
    )
    return EVERY.filter((word) => repeated.some(({ title }) => title.includes(word)))
  }

  it.each([
    ['src/index.ts', EVERY],
    ['test/ordinary.ts', EVERY],
    ['CHANGELOG.md', WHOLE],
    ['src/docs/lease.md', WHOLE],
    ['src/docs/pool.md', [ADAPTERS, ...WHOLE]],
    ['test/adapters/a.release.test.ts', [ADAPTERS, ...WHOLE]],
    ['test/adapters/new.release.test.ts', [ADAPTERS, ...WHOLE]],
    ['test/adapters/b.slow.test.ts', WHOLE],
    ['test/programs/hosts/discovery.ts', [HOSTS, ...WHOLE]],
    ['test/programs/hosts/starts.ts', WHOLE],
  ])('after an edit of %s is void for %j', (path, repeated) => {
    expect(repeatedAfter((checkout) => checkout.write(path, 'edited'))).toEqual(repeated)
  })

  it.each([
    ['every budget', [/step \d+/g, 'step 1'], WHOLE],
    ['the second line of another step', ['--faults port,hung', '--faults port'], WHOLE],
    ['its command', ['on_hosts hosts/discovery', 'on_hosts hosts/discovery --again'], [HOSTS, ...WHOLE]],
    ['a function of the steps', ['require ip iproute2', 'true'], EVERY],
  ])('after an edit of %s is void for the steps that it can affect', (_, [from, to], repeated) => {
    const edited = read('.ci/steps').replace(from, to)
    expect(repeatedAfter((checkout) => checkout.write('.ci/steps', edited))).toEqual(repeated)
  })
})

it('repeats at most a quarter of the release tier after an edit of the changelog, and all of it after one in src', () => {
  const checkout = new Checkout()
  const repeated = () => summaryOf(checkout.run(['release', '--resume'])).filter(({ verdict }) => verdict === 'passed')
  const all = repeated()
  checkout.write('CHANGELOG.md', '')
  expect(sumOfBudgets(repeated())).toBeLessThanOrEqual(sumOfBudgets(all) / 4)
  checkout.write('src/index.ts', '')
  expect(repeated()).toHaveLength(all.length)
})

it('runs every step without --resume', () => {
  const again = passedCheckout().run(STEPS)
  expect([again.calls, again.lines.at(-1)]).toEqual([ALL, '4 passed, 0 failed'])
})

it('runs no step on an earlier build if the new one fails', () => {
  const { status, calls, lines } = new Checkout().run(['lint:'], '', { BUILD_STATUS: '2' })
  expect([status, calls, lines.at(-1)]).toEqual([1, BUILD, '0 passed, 1 failed'])
})
