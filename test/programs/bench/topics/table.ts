export function printHeader(...titles: readonly string[]): void {
  printRow(...titles)
  console.log(`|---|${'---:|'.repeat(titles.length - 1)}`)
}

/** Prints a row of a Markdown table, with numbers rounded to three digits. */
export function printRow(...cells: readonly (string | number)[]): void {
  const texts = cells.map((cell) =>
    typeof cell === 'string' ? cell : cell.toLocaleString('en', { maximumSignificantDigits: 3 }),
  )
  console.log(`| ${texts.join(' | ')} |`)
}
