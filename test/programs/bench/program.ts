/** The flags, tables and verdicts of benchmarks that have limits. */
import assert from 'node:assert/strict'
import { printHeader, printRow } from './topics/table.ts'

export function positiveInteger(flag: string, text: string): number {
  assert(/^[1-9]\d*$/.test(text), `--${flag} must be a positive integer; got "${text}"`)
  return Number(text)
}

export function printTable(head: readonly string[], rows: readonly (readonly string[])[]): void {
  printHeader(...head)
  for (const row of rows) printRow(...row)
  console.log()
}

/** Prints the verdict. The exit status is 1 once a claim has failed. */
export function judge(claim: string, holds: boolean): void {
  console.log(`${holds ? 'passed' : 'FAILED'}: ${claim}`)
  if (!holds) process.exitCode = 1
}
