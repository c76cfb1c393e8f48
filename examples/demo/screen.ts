/** How the demo looks: lines that fit 60 columns and use up to 80, in colour on a terminal. */

/** The part of `process.stdout` that is needed. */
export interface Output {
  readonly isTTY?: boolean | undefined
  readonly columns?: number | undefined
  write(text: string): unknown
}

const WIDEST = 80
const NARROWEST = 40
/** The column at which the text of a line begins, after the time or the mark. */
const MARGIN = 10

const [BOLD, DIM, RED, GREEN] = [1, 2, 31, 32]

export class Screen {
  readonly #output: Output
  readonly #coloured: boolean

  constructor(output: Output, env: Readonly<Record<string, string | undefined>>) {
    this.#output = output
    this.#coloured = output.isTTY === true && (env['NO_COLOR'] ?? '') === ''
  }

  heading(text: string): void {
    this.#print('')
    this.#print(this.#paint(`── ${text} ${'─'.repeat(Math.max(0, this.#width - text.length - 4))}`, BOLD))
  }

  paragraph(text: string): void {
    for (const line of this.#wrap(text, 0)) this.#print(line)
  }

  happened(atMs: number, text: string): void {
    this.#entry(this.#paint(seconds(atMs).padStart(8), DIM), text)
  }

  verdict(good: boolean, text: string): void {
    this.#entry(`       ${good ? this.#paint('✓', GREEN) : this.#paint('✗', RED)}`, text)
  }

  conclusion(good: boolean, text: string): void {
    this.#print('')
    for (const line of this.#wrap(text, 0)) this.#print(this.#paint(line, BOLD, good ? GREEN : RED))
  }

  /** A terminal that does not know its width says 0. */
  get #width(): number {
    return Math.max(NARROWEST, Math.min(WIDEST, this.#output.columns || WIDEST))
  }

  /** `start` fills the margin of the first line. Text that does not fit continues below, indented by the margin. */
  #entry(start: string, text: string): void {
    const [first = '', ...others] = this.#wrap(text, MARGIN)
    this.#print(`${start}  ${first}`)
    for (const line of others) this.#print(' '.repeat(MARGIN) + line)
  }

  #paint(text: string, ...codes: readonly number[]): string {
    return this.#coloured ? `\u001b[${codes.join(';')}m${text}\u001b[0m` : text
  }

  /** Breaks lines between words, but not between a number and its unit. */
  #wrap(text: string, margin: number): readonly string[] {
    const lines: string[] = []
    let line = ''
    for (const word of text.split(/(?<=\S)(?= )(?! m?s\b)/)) {
      if (line !== '' && margin + line.length + word.trimEnd().length > this.#width) {
        lines.push(line)
        line = word.trimStart()
      } else line += word
    }
    return [...lines, line]
  }

  #print(line: string): void {
    this.#output.write(`${line.trimEnd()}\n`)
  }
}

/** A duration for people: `250 ms`, `1.50 s`. */
export function duration(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : seconds(ms)
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(2)} s`
}
