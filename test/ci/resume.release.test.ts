/** The stored verdicts of `.ci/run`, and `--resume`. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { Checkout } from './checkout.ts'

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
const verdictsOf = ({ stdout }) => stdout.match(/(?<=^ *\d+ s {2})(?:passed|failed|stored)/gm)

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
    const [, seconds] = /^ *([1-9]\d*) s {2}passed {2}lint/m.exec(first.stdout)
    const resumed = checkout.run(RESUME)
    expect(resumed.stdout).toMatch(new RegExp(`^ *${seconds} s {2}stored {2}lint`, 'm'))
    for (const { stdout } of [first, resumed]) expect(stdout).toMatch(/^NOTE lint: .*only on a retry: a test$/m)
  })

  it('repeats a search that is given more time', () => {
    const checkout = new Checkout()
    const search = (minutes) => checkout.run(['search', '--resume', '--from', '7', '--minutes', minutes, 'comparison'])
    expect(['4', '4', '8'].map((minutes) => verdictsOf(search(minutes)))).toEqual([['passed'], ['stored'], ['passed']])
  })
})

it('runs every step without --resume', () => {
  const again = passedCheckout().run(STEPS)
  expect([again.calls, again.lines.at(-1)]).toEqual([ALL, '4 passed, 0 failed'])
})

it('runs no step on an earlier build if the new one fails', () => {
  const { status, calls, lines } = new Checkout().run(['lint:'], '', { BUILD_STATUS: '2' })
  expect([status, calls, lines.at(-1)]).toEqual([1, BUILD, '0 passed, 1 failed'])
})
