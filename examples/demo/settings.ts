/** The settings of the demo, read from environment variables: see `../demo.ts`. */

export const SCENE_NAMES = ['join', 'metadata', 'pause', 'busy', 'keys', 'restart', 'leave', 'kill', 'partition'] as const

export type SceneName = (typeof SCENE_NAMES)[number]

export interface DemoSettings {
  /** The scene that is to go wrong, to test the demo. */
  readonly sabotaged: SceneName | undefined
  /** How long each scene waits for its events, once its action is done. */
  readonly limitsMs: Readonly<Record<SceneName, number>>
}

/** A scene ends as soon as all is seen, so only a failure takes this long. */
const LIMIT_MS = 30_000
const LIMITS_MS = Object.fromEntries(SCENE_NAMES.map((name) => [name, LIMIT_MS])) as DemoSettings['limitsMs']

/** Throws an error whose message says what is wrong. */
export function readSettings(env: Readonly<Record<string, string | undefined>>): DemoSettings {
  const sabotaged = env['ROLLCALL_DEMO_SABOTAGE'] ?? ''
  return {
    sabotaged: sabotaged === '' ? undefined : sceneName('ROLLCALL_DEMO_SABOTAGE', sabotaged),
    limitsMs: { ...LIMITS_MS, ...readLimits(env['ROLLCALL_DEMO_LIMITS_MS'] ?? '') },
  }
}

/** `kill=500,join=9000` */
function readLimits(text: string): Partial<Record<SceneName, number>> {
  const pairs = text.split(',').filter((pair) => pair.trim() !== '')
  return Object.fromEntries(
    pairs.map((pair) => {
      const [name = '', limit = ''] = pair.split('=', 2).map((part) => part.trim())
      if (/^\d{1,5}$/.test(limit)) return [sceneName('ROLLCALL_DEMO_LIMITS_MS', name), Number(limit)]
      throw new Error(`ROLLCALL_DEMO_LIMITS_MS must be scene=milliseconds, several separated by commas; got ${JSON.stringify(pair)}`)
    }),
  )
}

function sceneName(variable: string, text: string): SceneName {
  const name = SCENE_NAMES.find((known) => known === text)
  if (name !== undefined) return name
  throw new Error(`${variable} must name a scene (${SCENE_NAMES.join(', ')}); got ${JSON.stringify(text)}`)
}
