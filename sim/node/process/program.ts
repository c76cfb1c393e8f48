/** What belongs to the whole program, of which a simulated process is only a part: its end. */
import { answer } from '../answers.ts'
import { exitService } from './index.ts'

let exit: unknown

/** It would end the whole program. Test runners put a function of their own in its place before each file, and the old one back after it. */
export function answerExit(): void {
  if (process.exit === exit) return
  answer(process, 'exit', (node, [code]) => exitService(node, code))
  exit = process.exit
}
