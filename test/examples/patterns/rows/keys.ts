import { RingKey } from '../../../../src/wire/cipher.ts'
import { evaluate, shown } from '../code.ts'
import type { Pattern } from '../pattern.ts'

const PAGE = 'src/docs/encryption.md'
const GOAL = 'no packet is dropped for its key, and every step is finished'
/** A member takes a step up to this long after the operator has begun it. */
const LAG_MS = 3000
/** A key function is called this often. */
const RELOAD_MS = 10_000

const keyOf = (index: number) =>
  Buffer.from(`key ${index} of the members in a rotation`.slice(0, 32)).toString('base64')
const fingerprintOf = (key: string) => new RingKey(Buffer.from(key, 'base64')).fingerprint
const stepsOf = (code: string) => code.split('\n').filter((line) => line.includes('cluster.keys.'))

/**
 * The operator begins a step once every running member has taken the one before. `hasTaken` says whether one has.
 * Returns the number of steps that have begun.
 */
function operate(run, hasTaken: (host: string, step: number) => boolean, last = Infinity) {
  let [step, begunAtMs] = [0, 0]
  run.poll(500, () => {
    const isFinished = run.sim.running.every((host) => hasTaken(host, step))
    const waitedMs = Math.min(run.now - begunAtMs, run.faults.calmForMs)
    run.check(isFinished || waitedMs < LAG_MS * 1.5 + RELOAD_MS + 1000, `step ${step} is never finished`)
    if (isFinished && step < last && run.now - begunAtMs >= 2000) [step, begunAtMs] = [step + 1, run.now]
  })
  return () => step
}

/** Excuse: a packet that a fault has held back for two steps is as old as a member that is two steps behind. */
function watchDrops(run, host) {
  let seen = 0
  run.every(host, 500, () => {
    const { seal, sealed, unsealed } = host.cluster.stats().received.dropped
    const count = seal + sealed + unsealed
    run.check(count === seen || run.faults.since(run.now - 2000).length > 0, `${host.name} drops packets for their key`)
    seen = count
  })
}

/** A restarting member gets the keys of the current step, as from an updated store. */
function takeSteps(run, code, last) {
  const steps = stepsOf(code)
  const taken = new Map()
  const current = operate(run, (host, step) => taken.get(run.sim.memberOf(host)?.cluster) === step, last)
  return (host) => {
    const { cluster } = host
    let step = 0
    function catchUp() {
      for (; step < current(); step++) {
        const round = Math.floor(step / steps.length)
        const scope = { cluster, key: keyOf(0), oldKey: keyOf(round), newKey: keyOf(round + 1) }
        void evaluate(steps[step % steps.length], scope)
      }
      taken.set(cluster, step)
    }
    catchUp()
    run.every(host, LAG_MS, catchUp)
    watchDrops(run, host)
  }
}

export const byCalls: Pattern = {
  goal: GOAL,
  code: shown(PAGE, 'cluster.keys.use('),
  options: () => ({ keys: [keyOf(0)] }),
  setUp: (run, code) => takeSteps(run, code, Infinity),
  mistakes: {
    'adds and uses a key in one step': {
      edit: [/ \/\/ 1\..*\n/, '; '],
      steps: [],
      finds: /drops packets for their key/,
    },
  },
}

export const enabling: Pattern = {
  goal: GOAL,
  code: shown(PAGE, "setSealing('send')"),
  options: () => ({ keys: undefined }),
  setUp: (run, code) => takeSteps(run, code, stepsOf(code).length),
  mistakes: {
    'skips the second step': { edit: [/.*'send'\).*/, ''], steps: [], finds: /drops packets for their key/ },
  },
}

/** By host: the function that the page passes as `keys`. A simulation reads the options before it makes the service. */
const keyFunctions = new Map()

export const byFile: Pattern = {
  goal: GOAL,
  code: `${shown(PAGE, "readFile('rollcall.key')")}\n${shown(PAGE, 'cluster.keys.use(').replaceAll(/^(?=.)/gm, '// ')}`,
  options: (host) => ({ keys: () => keyFunctions.get(host)() }),
  setUp(run, code) {
    // The comments of the steps give the file's lines, such as "new, old".
    const files = stepsOf(code).map((line) => /(?:(?:old|new)(?:, )?)+$/.exec(line)[0].split(', '))
    const keysAt = (step) => {
      const round = Math.floor((step - 1) / files.length)
      const names = step === 0 ? ['new'] : files[(step - 1) % files.length]
      return names.map((name) => keyOf(name === 'old' ? round : round + 1))
    }
    // As `rollcall keys` does. A member that has read the file may still wait for a second read to confirm it.
    const hasTaken = (host, step) =>
      run.sim.memberOf(host)?.cluster.keys.fingerprints.join() === keysAt(step).map(fingerprintOf).join()
    const current = operate(run, hasTaken)
    return async (host) => {
      let step = current()
      run.every(host, LAG_MS, () => (step = current()))
      watchDrops(run, host)
      const readFile = async () => Buffer.from(keysAt(step).join('\n'))
      const name = run.hostOf(host)
      function Cluster({ keys }) {
        keyFunctions.set(name, typeof keys === 'function' ? keys : () => keys)
      }
      await evaluate(code, { Cluster, readFile })
    }
  },
  mistakes: {
    'reads the file once': { edit: ['() => readFile', 'await readFile'], steps: [], finds: /step 1 is never finished/ },
    'skips the first step': {
      edit: [/.*1\. in a key file.*/, ''],
      // Members that have started together read the file together.
      steps: [{ atMs: 5000, do: 'restart', host: 'm1' }],
      finds: /drops packets for their key/,
    },
  },
}
