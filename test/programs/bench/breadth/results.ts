/** The rows of the table. A section sends them to the main process, which prints the medians of all runs. */
import { median } from '../figures.ts'
import { printHeader, printRow } from '../topics/table.ts'

/** Times are in microseconds. */
export interface Result {
  readonly call: string
  /** Empty, like its time, in a row without one. */
  readonly peer: string
  readonly theirs: number | undefined
  readonly inline: number
  /** Only if the thread takes part in the call. */
  readonly threaded: number | undefined
}

export function report(
  call: string,
  peer: string,
  [theirs, inline = NaN, threaded]: readonly (number | undefined)[],
): void {
  process.send?.({ call, peer, theirs, inline, threaded } satisfies Result)
}

export function printResultsHeader(): void {
  printHeader('Call', 'Peer', 'Peer, µs', 'rollcall, µs', 'Ratio', 'Ratio with `thread`')
}

export function printResults(results: readonly Result[]): void {
  for (const row of rowsOf(results)) printRow(...row)
}

/** One row for each call and peer. A ratio is the median of the runs' ratios, since only times of one run are comparable. */
export function rowsOf(results: readonly Result[]): (string | number)[][] {
  return [...Map.groupBy(results, ({ call, peer }) => `${call}|${peer}`).values()].map((runs) => {
    const { call, peer } = runs[0] as Result
    const middle = (figure: (result: Result) => number): number => median(runs.map(figure))
    return [
      call,
      peer,
      peer === '' ? '' : middle(({ theirs = NaN }) => theirs),
      middle(({ inline }) => inline),
      ratioText(middle(({ inline, theirs = NaN }) => inline / theirs)),
      ratioText(middle(({ threaded = NaN, theirs = NaN }) => threaded / theirs)),
    ]
  })
}

function ratioText(ratio: number): string {
  return Number.isNaN(ratio) ? '' : ratio.toLocaleString('en', { maximumSignificantDigits: 2 })
}
