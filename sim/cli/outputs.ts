/** What the commands print and write: without secrets, and never over a file of another kind. */
import { closeSync, openSync, readSync, statSync } from 'node:fs'
import { blaming, UsageError } from '../../src/cli/command.ts'
import { type Output, print } from '../../src/cli/text.ts'
import { withoutSecrets } from '../kernel/secrets.ts'

type OutputFlag = 'save' | 'trace' | 'html'

/** How the output of each flag begins. */
const OUTPUTS: Readonly<Record<OutputFlag, RegExp>> = {
  save: /^\{\s*"seed":/,
  trace: /^(?:\d+(?:\.\d+)? ms: \S|stream .+: \d+ numbers drawn\n)/,
  html: /^<!doctype html>\n<html lang="en"><meta charset="utf-8">/,
}
const START_BYTES = 100

/** For lines that may quote the user's code. */
export function printShared(output: Output, lines: readonly string[]): void {
  print(output, [withoutSecrets(lines.join('\n'))])
}

/** `run --trace failure.json` reads like a request to trace that file. */
export function refuseOverwrite(flag: OutputFlag, file: string | undefined): void {
  if (file === undefined) return
  const text = blaming(`--${flag} ${file}`, () => startOf(file))
  if (text === '' || OUTPUTS[flag].test(text)) return
  throw new UsageError(
    `--${flag} ${file}: that file exists, and --${flag} has not written it. Name a new file, or pass it as --scenario to play it`,
  )
}

/** Empty unless it is a regular file. */
function startOf(file: string): string {
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) return ''
  const [descriptor, bytes] = [openSync(file, 'r'), Buffer.alloc(START_BYTES)]
  try {
    return bytes.toString('utf8', 0, readSync(descriptor, bytes))
  } finally {
    closeSync(descriptor)
  }
}
