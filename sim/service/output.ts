import { stripVTControlCharacters } from 'node:util'
import { boundedLine, MAX_LINE_CHARACTERS } from '../kernel/long-lines.ts'

const MAX_CHARACTERS = 1_048_576

/** One output stream of a process: keeps its tail, and reports it line by line. */
export class Output {
  readonly #onLine: (line: string) => void
  #text = ''
  #line = ''
  /** How many characters are missing from the middle of the line. */
  #omitted = 0

  constructor(onLine: (line: string) => void) {
    this.#onLine = onLine
  }

  get text(): string {
    return this.#text.slice(-MAX_CHARACTERS)
  }

  /** What was written since the last newline. */
  get line(): string {
    return stripVTControlCharacters(boundedLine(this.#line, this.#omitted)).replace(/\r$/, '')
  }

  write(text: string): void {
    this.#text += text
    // Trimming copies the text, so it is not done at every write.
    if (this.#text.length > 2 * MAX_CHARACTERS) this.#text = this.text
    for (const [index, part] of text.split('\n').entries()) {
      if (index > 0) this.flush()
      this.#line += part
      if (this.#line.length > 2 * MAX_LINE_CHARACTERS) this.#dropMiddle()
    }
  }

  /** Reports the current line, even if it is unfinished. */
  flush(): void {
    if (this.#line !== '') this.#onLine(this.line)
    this.#line = ''
    this.#omitted = 0
  }

  #dropMiddle(): void {
    this.#omitted += this.#line.length - MAX_LINE_CHARACTERS
    this.#line = this.#line.slice(0, MAX_LINE_CHARACTERS / 2) + this.#line.slice(-MAX_LINE_CHARACTERS / 2)
  }
}
