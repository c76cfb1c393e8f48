import realConsole, { Console } from 'node:console'

/** Only the global console has these. */
const SHARED = ['timeStamp', 'profile', 'profileEnd', 'Console'] as const

export function createConsole({ stdout, stderr }: NodeJS.Process): Console {
  const own = new Console({ stdout, stderr, colorMode: false })
  for (const name of SHARED) Reflect.set(own, name, Reflect.get(realConsole, name))
  return own
}
