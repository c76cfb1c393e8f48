/** Built-in functions that read the arguments or the environment of the real process directly. */
import os from 'node:os'
import util from 'node:util'
import { answer } from '../answers.ts'
import { presentProgram } from '../patching.ts'

/** On the host's own disk, and the same on every platform. */
const DEFAULT_TMPDIR = '/data'

export function patchEnvironment(): void {
  answer<unknown, [config?: util.ParseArgsConfig]>(util, 'parseArgs', (_, [config], __, original) => {
    return original({ ...config, args: config?.args ?? process.argv.slice(2) })
  })
  answer(os, 'homedir', (_, __, ___, original) => (presentProgram() && process.env['HOME']) ?? original())
  answer(os, 'tmpdir', (_, __, ___, original) => {
    if (presentProgram() === undefined) return original()
    const { TMPDIR, TMP, TEMP } = process.env
    return (TMPDIR || TMP || TEMP || DEFAULT_TMPDIR).replace(/(?<=.)\/$/, '')
  })
}
