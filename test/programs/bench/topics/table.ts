export function printHeader(...titles: readonly string[]): void {
  printRow(...titles)
  console.log(`|---|${'---:|'.repeat(titles.length - 1)}`)
}

/** Prints a row of a Markdown table. */
export function printRow(...cells: readonly (string | number)[]): void {
  console.log(`| ${cells.map((cell) => (typeof cell === 'string' ? cell : numberText(cell))).join(' | ')} |`)
}

/** Rounded to three digits. */
export function numberText(value: number): string {
  return value.toLocaleString('en', { maximumSignificantDigits: 3 })
}
