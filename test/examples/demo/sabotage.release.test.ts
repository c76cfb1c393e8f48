import { describe, expect, it } from 'vitest'
import { SCENE_NAMES, type SceneName } from '../../../examples/demo/settings.ts'
import { LONGEST_MS, runDemo } from './run.ts'

/** What is done to a scene, and the line that its output must not have then. */
const SABOTAGES: readonly (readonly [scene: SceneName, observers: readonly string[], unseen: string, line: RegExp])[] =
  [
    ['join', ['api', 'jobs', 'mail', 'auth'], 'web join', / s {2}join +web/],
    ['metadata', ['api', 'web', 'mail', 'auth'], 'jobs become draining', / s {2}update/],
    ['pause', ['api', 'web', 'jobs', 'auth'], 'mail become awake', / s {2}(?:recover|update) +mail/],
    ['busy', ['api', 'jobs', 'mail', 'auth'], 'web become busy', /\(busy\)/],
    ['keys', ['web'], 'mail become rotated', /received that/],
    ['restart', ['api', 'web', 'jobs', 'mail'], 'a new instance of auth join', / s {2}leave +auth +replaced/],
    ['leave', ['api', 'jobs', 'mail', 'auth'], 'web leave (left)', / s {2}leave +web +left/],
    ['kill', ['api', 'mail', 'auth'], 'jobs leave (failed)', / s {2}leave +jobs/],
    ['partition', ['api', 'web', 'jobs', 'mail', 'auth'], 'exactly', /The network heals/],
  ]

/**
 * In these scenes some are not made blind, and must have the time to see what they should, on a busy machine too. Who is left behind with
 * an old key gives up the others after five seconds at the earliest.
 */
const LIMITS_MS: Readonly<Partial<Record<SceneName, number>>> = { join: 20_000, keys: 4000 }

/**
 * Most of them wait for their turn. The retries cover a machine that stalls a process for longer than the sabotaged scene's limit, or
 * than a suspicion lasts. Other members then miss the scene too.
 */
const LIMIT = { timeout: SABOTAGES.length * LONGEST_MS, retry: 2 }

describe.concurrent('The demo', () => {
  it.each(SABOTAGES)(
    'fails by name when its scene %s goes wrong, and says who did not see what',
    LIMIT,
    async (scene, observers, unseen, line) => {
      const { exitCode, output } = await runDemo({ sabotage: scene, limitsMs: `${scene}=${LIMITS_MS[scene] ?? 1000}` })
      expect(output).toContain(`\nFAILED in scene "${scene}".\n`)
      const blind = [...output.replaceAll(/\n {10}/g, ' ').matchAll(/✗ {2}(\w+) did not see (.*)/g)].filter(
        ([, , what]) => what.includes(unseen),
      )
      expect(blind.map(([, who]) => who)).toEqual(observers)
      expect(output).not.toMatch(line)
      const states = output
        .split(/^── \d of 9: /m)
        .slice(1)
        .map((text) => `${/[✓✗]/.exec(text)?.[0]} ${/\w+/.exec(text)?.[0]}`)
      expect(states).toEqual([
        ...SCENE_NAMES.slice(0, SCENE_NAMES.indexOf(scene)).map((name) => `✓ ${name}`),
        `✗ ${scene}`,
      ])
      expect(exitCode).toBe(1)
    },
  )
})
