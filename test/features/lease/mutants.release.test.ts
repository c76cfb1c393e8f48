/** Each mutant removes one safety rule from a copy of the layer's source. Its scenario must pass before and fail after. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { DatagramCodec } from '../../../sim/index.ts'
import { LEASE } from '../../../src/features/lease/layer.ts'
import { mutateSource } from '../../mutate-source.ts'
import { ROOT } from '../../repository.ts'
import { LeaseWorld, ONE_HOLDER, RISING_TOKENS, type WorldOptions } from './world.ts'

const SOURCE = join(ROOT, 'src/features/lease')
const DAY_MS = 86_400_000
const WIDER = { voters: ['v', 'w', 'y'] }
const THREAD = { options: () => ({ thread: true }) }

/** The voter v, and the candidates x and y. `route` decides the fate of lease datagrams, so membership is unaffected. */
class Stage extends LeaseWorld {
  route: (packet) => unknown = () => undefined

  constructor(options?: WorldOptions) {
    super({ voters: ['v'], members: ['v', 'x', 'y'], campaigns: false, checks: false, ...options })
    const codec = new DatagramCodec()
    this.sim.on(
      'packet',
      ({ kind, from, to, bytes }) =>
        (kind?.startsWith('lease') && this.route({ from, to, ...codec.decode(bytes).packet.message })) || 'pass',
    )
  }

  async enter(name: string, forMs = 200) {
    this.campaign(name)
    await this.sim.run(forMs)
  }

  mute(name: string) {
    this.route = ({ from }) => from === name && 'drop'
  }

  /** Holds back the first matching datagram of each round, and lets the retransmissions pass. */
  holdFirst(matches: (packet) => boolean) {
    const rounds = new Set()
    this.route = (packet) => matches(packet) && !rounds.has(packet.round) && rounds.add(packet.round) && 'hold'
  }

  async deliverHeld() {
    const first =
      (count = 0) =>
      () =>
        count++ === 0
    while (this.sim.release(first()) > 0) await this.sim.run(5)
  }
}

/** x holds the lease and is cut off. After `fault`, y competes. */
const takeover = (fault?: (stage: Stage) => unknown) => async (stage: Stage) => {
  await stage.enter('x')
  stage.mute('x')
  await fault?.(stage)
  await stage.enter('y', 6000)
}

/** A release by `name` arrives during a later term of x. */
const lateRelease = (name: string) => async (stage: Stage) => {
  stage.holdFirst(({ action }) => action === 'release')
  await stage.enter(name, 3000)
  stage.release(name)
  await stage.sim.run(100)
  await takeover(() => stage.deliverHeld())(stage)
}

/** Grants for an earlier term of x arrive during a term of y. */
const lateGrants = (restarts: boolean) => async (stage: Stage) => {
  stage.holdFirst(({ to, verdict }) => to === 'x' && verdict === 'granted')
  await stage.enter('x', 500)
  stage.release('x')
  if (restarts) stage.sim.restart('x')
  await stage.enter('y', 3000)
  stage.mute('x')
  await stage.enter('x')
  await stage.deliverHeld()
}

/** The voter restarts with its clock set back, so that only its store knows the last token. */
async function restartInThePast(stage: Stage, loadMs = 1) {
  stage.release('x')
  Object.assign(stage.disks.v, { delayMs: loadMs, fails: false })
  stage.sim.leapWallClock('v', -DAY_MS)
  stage.sim.restart('v')
  await stage.enter('y', 7000)
}

const amnesia = (disk: object, loadMs?: number) => async (stage: Stage) => {
  Object.assign(stage.disks.v, disk)
  await stage.enter('x')
  await restartInThePast(stage, loadMs)
}

type Mutant = [
  rule: string,
  breaks: string,
  original: string,
  mutated: string,
  scenario: (stage: Stage) => Promise<void>,
  options?: WorldOptions,
]

const MUTANTS: Mutant[] = [
  ['one vote at a time', ONE_HOLDER, 'now < (this.#vote?.expiry ?? now)', 'false', takeover()],
  [
    'heeding a term under other settings',
    ONE_HOLDER,
    "verdict === 'mismatch' && waitMs > 0",
    'false',
    async (stage) => {
      await stage.enter('x')
      await stage.enter('y', 3000)
    },
    { members: ['v', 'w', 'x', 'y'], overrides: { w: WIDER, y: WIDER } },
  ],
  [
    'refusing beside a holder with other settings',
    ONE_HOLDER,
    'now < (this.#rival?.until ?? now)',
    'false',
    async (stage) => {
      await stage.enter('y', 1500)
      await stage.enter('x')
    },
    { members: ['v', 'w', 'x', 'y'], overrides: { w: WIDER, y: WIDER } },
  ],
  [
    'the wait after a start',
    ONE_HOLDER,
    'readyAt = now + leaseMs',
    'readyAt = now',
    takeover(({ sim }) => sim.restart('v')),
  ],
  [
    'a strict majority',
    ONE_HOLDER,
    'Math.floor(voters.length / 2) + 1',
    'voters.length / 2',
    async (stage) => {
      stage.route = () => 'drop'
      await stage.enter('x')
      await stage.enter('y', 1500)
    },
    { voters: ['x', 'y'] },
  ],
  [
    'equal settings',
    ONE_HOLDER,
    'message.fingerprint === lease.settings.fingerprint',
    'true',
    takeover(),
    {
      overrides: { x: { leaseMs: 20_000 } },
    },
  ],
  [
    'the margin for drift',
    ONE_HOLDER,
    'TERM_SHARE = 0.9',
    'TERM_SHARE = 1',
    takeover(),
    {
      clocks: (name) => ({ perMillion: name === 'x' ? -49_000 : 49_000 }),
    },
  ],
  [
    'counting from the request',
    ONE_HOLDER,
    'termMs = TERM_SHARE',
    'termMs = now - openedAt + TERM_SHARE',
    async (stage) => {
      stage.route = ({ to, round }) => to === 'x' && round === 2 && { delayMs: 1500 }
      await takeover()(stage)
    },
  ],
  [
    'expiry by the wall clock',
    ONE_HOLDER,
    'openedAtWall + termMs',
    '1e15',
    takeover(({ sim }) => {
      // As in a suspension, the monotonic clock falls behind and the wall clock catches up.
      sim.driftClock('x', -500_000)
      sim.at(sim.now + 3000, () => sim.leapWallClock('x', 2000))
    }),
  ],
  [
    'expiry by the monotonic clock',
    ONE_HOLDER,
    'toServiceTime(term.expiry)',
    '1e15',
    takeover(({ sim }) => {
      sim.leapWallClock('x', -DAY_MS)
      sim.pause('x', 10_000)
    }),
  ],
  [
    'clearing the token before returning votes',
    ONE_HOLDER,
    'this.#shared?.clear()',
    '',
    takeover(async (stage) => {
      stage.route = ({ from, action }) => from === 'x' && action !== 'release' && 'drop'
      stage.sim.blockService('x', 10_000)
      stage.sim.leapWallClock('x', DAY_MS)
      await stage.sim.run(1100)
      stage.sim.leapWallClock('x', -DAY_MS)
    }),
    THREAD,
  ],
  [
    'closing the ballot before returning votes',
    ONE_HOLDER,
    'this.#term = this.#ballot = undefined',
    'this.#term = undefined',
    async (stage) => {
      stage.route = ({ to, round }) => to === 'x' && round === 2 && 'hold'
      await stage.enter('x')
      stage.release('x')
      await stage.enter('y')
      await stage.enter('x')
      await stage.deliverHeld()
    },
  ],
  [
    'ignoring a release of an earlier round',
    ONE_HOLDER,
    'request.round < own.request.round',
    'false',
    lateRelease('x'),
  ],
  [
    'ignoring a release by another member',
    ONE_HOLDER,
    'if (own !== undefined) this.#takeBack(own',
    'this.#takeBack(this.#vote',
    lateRelease('y'),
  ],
  ['ignoring a reply to an earlier round', ONE_HOLDER, 'round !== this.proposal.round', 'false', lateGrants(false)],
  [
    'ignoring a reply to an earlier instance',
    ONE_HOLDER,
    '!this.#context.memberRules.isOwn(message.targetInstance)',
    'false',
    lateGrants(true),
  ],
  [
    'a new token after expiry',
    RISING_TOKENS,
    'this.#term = term; this.#shared',
    'this.#term = { token, expiry: 1e15, wallExpiry: 1e15 }; this.#shared',
    async (stage) => {
      await takeover(({ sim }) => sim.blockService('x', 20_000))(stage)
      stage.release('y')
      stage.mute('y')
      await stage.sim.run(5000)
    },
    THREAD,
  ],
  [
    'refusing a stale token',
    RISING_TOKENS,
    "return 'stale'",
    ';',
    async (stage) => {
      stage.route = ({ from, action }) => from === 'x' && action === 'acquire' && { delayMs: 1000 }
      await stage.enter('x')
      await stage.enter('y')
      stage.release('y')
      await stage.sim.run(1000)
    },
  ],
  [
    'the wall clock as the lowest token',
    RISING_TOKENS,
    '!this.#hasTokenFloor',
    'false',
    takeover(({ sim }) => sim.restart('v')),
  ],
  ['starting from the loaded token', RISING_TOKENS, 'this.#raise(token ?? 0)', '', amnesia({}), { hasStore: true }],
  ['loading before voting', RISING_TOKENS, 'return notLoaded', ';', amnesia({}, 5000), { hasStore: true }],
  [
    'saving before granting',
    RISING_TOKENS,
    "ensure(token, now) ?? 'granted'",
    "ensure(token, now), 'granted'",
    amnesia({ delayMs: 1000 }),
    { hasStore: true },
  ],
  [
    'refusing after a failed save',
    RISING_TOKENS,
    "return 'store-failed'",
    'return undefined',
    amnesia({ fails: true }),
    { hasStore: true },
  ],
  [
    'one save at a time',
    RISING_TOKENS,
    '!this.#isBusy',
    'true',
    async (stage) => {
      stage.disks.v.delayMs = 1000
      await stage.enter('x')
      stage.release('x')
      stage.disks.v.delayMs = 1
      await stage.enter('x')
      stage.release('x')
      await stage.sim.run(1500)
      await restartInThePast(stage)
    },
    { hasStore: true },
  ],
]

function readFolder(folder: string): Record<string, string> {
  return Object.fromEntries(readdirSync(folder).map((file) => [file, readFileSync(join(folder, file), 'utf8')]))
}

function writeFolder(files: Record<string, string>): string {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-mutant-'))
  for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text)
  return folder
}

function reformatted(): Record<string, string> {
  const style = { printWidth: 50, semi: true, singleQuote: false, useTabs: true, arrowParens: 'avoid' }
  const folder = writeFolder({ ...readFolder(SOURCE), '.oxfmtrc.json': JSON.stringify(style) })
  try {
    execFileSync('npx', ['--yes', 'oxfmt@0.86.0', '.'], { cwd: folder })
    const files = readFolder(folder)
    expect(files['voter.ts']).toContain('return "taken";')
    return files
  } finally {
    rmSync(folder, { recursive: true })
  }
}

async function install(files: Record<string, string>): Promise<void> {
  const relocate = (text: string) => text.replaceAll(/(?<=from\s*['"])\.\.[^'"]+/g, (to) => join(SOURCE, to))
  const copy = writeFolder(Object.fromEntries(Object.entries(files).map(([file, text]) => [file, relocate(text)])))
  onTestFinished(() => rmSync(copy, { recursive: true }))
  const spy = vi.spyOn(LEASE, 'create').mockImplementation((await import(join(copy, 'layer.ts'))).LEASE.create)
  onTestFinished(() => spy.mockRestore())
}

it('Each mutant also applies to the source in another style', () => {
  const files = reformatted()
  for (const [, , original, mutated] of MUTANTS) expect(mutateSource(files, original, mutated)).not.toEqual(files)
})

describe('The source', () => {
  const files = readFolder(SOURCE)

  it.each(MUTANTS)('Without %s, "%s" fails', async (...[, breaks, original, mutated, scenario, options]) => {
    const play = async () => {
      await using stage = new Stage(options)
      await stage.sim.run(4500)
      await scenario(stage)
    }
    await play()
    await install(mutateSource(files, original, mutated))
    await expect(play()).rejects.toThrow(breaks)
  })
})
