/** The option `output`: prints what hosts write, on the test's own streams. */
import { escaped } from '../../src/input/characters.ts'
import { CLEAR_LINE } from '../../src/cli/text.ts'
import { timeText } from '../kernel/excerpt.ts'
import { withoutSecrets } from '../kernel/secrets.ts'
import type { PrintedLine } from '../report/log.ts'
import { runHandler } from '../service/owner.ts'

export function printHostLine(atMs: number, host: string, { text, isStderr }: PrintedLine): void {
  printLine(`${timeText(atMs).padStart(14)}  ${host}: ${text}`, isStderr ? 'stderr' : 'stdout')
}

/** On a terminal, it replaces the progress line of a search. */
export function printLine(line: string, streamName: 'stdout' | 'stderr'): void {
  runHandler(() => {
    const stream = process[streamName]
    writeOrDrop(stream, `${stream.isTTY ? CLEAR_LINE : ''}${escaped(withoutSecrets(line))}\n`)
  })
}

/** A closed pipe must not become an uncaught error, which would fail the run. */
export function writeOrDrop(stream: NodeJS.WriteStream, text: string): void {
  stream.write(text, (error) => {
    if (error && !stream.listeners('error').includes(ignore)) stream.on('error', ignore)
  })
}

function ignore(): void {}
