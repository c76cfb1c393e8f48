import { stripVTControlCharacters } from 'node:util'

const MAX_CHARACTERS = 1_048_576
const MAX_LINE_CHARACTERS = 1000

/** One output stream of a process: keeps its tail, and reports it line by line. */
export class Output {
  readonly #onLine: (line: string) => void
  #text = ''
  #line = ''

  constructor(onLine: (line: string) => void) {
    this.#onLine = onLine
  }

  get text(): string {
    return this.#text.slice(-MAX_CHARACTERS)
  }

  write(text: string): void {
    this.#text += text
    // Trimming copies the text, so it is not done at every write.
    if (this.#text.length > 2 * MAX_CHARACTERS) this.#text = this.text
    for (const [index, part] of text.split('\n').entries()) {
      if (index > 0) this.flush()
      this.#line += part.slice(0, MAX_LINE_CHARACTERS - this.#line.length)
    }
  }

  /** Reports the current line, even if it is unfinished. */
  flush(): void {
    if (this.#line !== '') this.#onLine(stripVTControlCharacters(this.#line))
    this.#line = ''
  }
}
