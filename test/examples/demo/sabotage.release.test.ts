import { describe, expect, it } from 'vitest'
import { SCENE_NAMES, type SceneName } from '../../../examples/demo/settings.ts'
import { LONGEST_MS, runDemo } from './run.ts'

/** What is done to a scene, and the line that its output must not have then. */
const SABOTAGES: readonly (readonly [scene: SceneName, observers: readonly string[], unseen: string, line: RegExp])[] = [
  ['join', ['api', 'jobs', 'mail', 'auth'], 'web join', /^ +\S+ s (?:api|jobs|mail|auth) +join +web/m],
  ['metadata', ['api', 'web', 'mail', 'auth'], 'jobs become draining', /^ +\S+ s \w+ +update/m],
  ['pause', ['api', 'web', 'jobs', 'auth'], 'mail become awake', /^ +\S+ s \w+ +(?:recover|update) +mail/m],
  ['restart', ['api', 'web', 'jobs', 'mail'], 'auth leave (replaced) and a new instance of auth join', /^ +\S+ s \w+ +leave +auth +replaced/m],
  ['leave', ['api', 'jobs', 'mail', 'auth'], 'web leave (left)', /^ +\S+ s \w+ +leave +web +left/m],
  ['keys', ['web'], 'api become rotated', /^ +\S+ s web +update +api/m],
  ['busy', ['api', 'jobs', 'mail', 'auth'], 'web become busy', /\(busy\)/],
  ['kill', ['api', 'web', 'mail', 'auth'], 'jobs leave (failed)', /jobs has ended/],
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
  it.each(SABOTAGES)('fails by name when its scene %s goes wrong, and says who did not see what', LIMIT, async (scene, observers, unseen, line) => {
    const { exitCode, output } = await runDemo({ sabotage: scene, limitsMs: `${scene}=${LIMITS_MS[scene] ?? 1000}` })
    expect(output).toContain(`\nFAILED in scene "${scene}".\n`)
    const blind = output.split('\n').filter((text) => text.includes(' did not see ') && text.includes(unseen) && /^\w/.test(text))
    expect(blind.map((text) => text.split(' ')[0])).toEqual(observers)
    expect(output).not.toMatch(line)
    const states = [...output.matchAll(/^([✓✗-]) (\w+) {2,}/gm)].map(([, mark, name]) => `${mark} ${name}`)
    const before = SCENE_NAMES.indexOf(scene)
    expect(states).toEqual(SCENE_NAMES.map((name, index) => `${index < before ? '✓' : index === before ? '✗' : '-'} ${name}`))
    expect(exitCode).toBe(1)
  })
})
