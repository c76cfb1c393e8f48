/** The `process.env` of Jest's sandbox is a copy. While a search runs outside the sandbox, the real one has the test's variables. */
import { mainProcess } from '../service/main-process.ts'
import { hasTestFileEnded, onTestFileEnd } from '../service/test-file.ts'

/** By name: the real value of a variable that the test has changed. */
const originals = new Map<string, string | undefined>()
let searches = 0
let stops: readonly (() => void)[] = []

/** Until the returned function is called. Searches may overlap, so the last one restores the variables. */
export function shareEnvironment(): () => void {
  if (searches++ === 0) stops = [onTestFileEnd(restore), checkFileAtReads()]
  for (const name of Object.keys({ ...mainProcess.env, ...process.env })) {
    if (mainProcess.env[name] === process.env[name]) continue
    originals.getOrInsert(name, mainProcess.env[name])
    setReal(name, process.env[name])
  }
  return () => {
    if (--searches === 0) restore()
  }
}

function restore(): void {
  for (const stop of stops) stop()
  stops = []
  for (const [name, value] of originals) setReal(name, value)
  originals.clear()
}

function setReal(name: string, value: string | undefined): void {
  if (value === undefined) delete mainProcess.env[name]
  else mainProcess.env[name] = value
}

/** Jest copies the environment for the next file before anything else shows that this one has ended. */
function checkFileAtReads(): () => void {
  const { env } = mainProcess
  function get(): NodeJS.ProcessEnv {
    hasTestFileEnded()
    return env
  }
  function set(this: object, value: unknown): void {
    Object.defineProperty(this, 'env', { value, configurable: true, enumerable: true, writable: true })
  }
  Object.defineProperty(mainProcess, 'env', { get, set })
  return () => {
    if (Object.getOwnPropertyDescriptor(mainProcess, 'env')?.get === get) set.call(mainProcess, env)
  }
}
