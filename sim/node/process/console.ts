import realConsole, { Console } from 'node:console'

/** Inherited from the real console: the timers are simulated there, and the others exist only there. */
const SHARED = ['time', 'timeLog', 'timeEnd', 'timeStamp', 'profile', 'profileEnd', 'Console'] as const

export function createConsole({ stdout, stderr }: NodeJS.Process): Console {
  const own = new Console({ stdout, stderr, colorMode: false })
  for (const name of SHARED) Reflect.set(own, name, Reflect.get(realConsole, name))
  return own
}
