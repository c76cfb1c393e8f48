/**
 * A harsh search on several cores, on Linux:
 * `node dist/test/programs/bench/cores/main.js [--pairs 3] [--runs N] [--shares 4,8] [--base FOLDER] [--imports 15]`.
 *
 * It times one and two workers in alternating pairs, and measures the busiest worker for each of `--shares`. With `--base`, a
 * built folder or a release, it compares the import of the simulator in `--imports` pairs. Each measurement has its own process.
 */
import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { folderOf } from '../../../compatibility/builds.ts'
import { childEnvironment } from '../../../processes/environment.ts'
import { ROOT } from '../../../repository.ts'
import { median } from '../figures.ts'
import type { Cost } from './search.ts'

const { values } = parseArgs({
  options: {
    pairs: { type: 'string', default: '3' },
    runs: { type: 'string' },
    shares: { type: 'string', default: '4,8' },
    base: { type: 'string' },
    imports: { type: 'string', default: '15' },
  },
})

function count(flag: string, text: string): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text)
  throw new Error(`--${flag} must be a whole number of at least 1; got ${text}`)
}

function node(cwd: string, ...args: readonly string[]): string {
  return execFileSync(process.execPath, args, { cwd, env: childEnvironment(), encoding: 'utf8', stdio: 'pipe' })
}

function search(workers: number): Cost {
  const runs = values.runs === undefined ? [] : [String(count('runs', values.runs))]
  return JSON.parse(node(ROOT, fileURLToPath(new URL('search.js', import.meta.url)), String(workers), ...runs)) as Cost
}

function importMs(root: string, entries: readonly string[]): number {
  const imports = entries.map((entry) => `await import('${entry}')`).join('; ')
  const script = `const startMs = performance.now(); ${imports}; console.log(performance.now() - startMs)`
  return Number(node(root, '--input-type=module', '--eval', script))
}

/** Every other pair has the reverse order, so that a drift of the machine favours neither. */
function paired<Result>(pairs: number, first: () => Result, second: () => Result): (readonly [Result, Result])[] {
  return Array.from({ length: pairs }, (_, index) => {
    if (index % 2 === 0) return [first(), second()]
    const later = second()
    return [first(), later]
  })
}

function printRow(...cells: readonly (string | number)[]): void {
  console.log(`| ${cells.join(' | ')} |`)
}

function compareImports(base: string, pairs: number): void {
  console.log('| Import | Base, ms | Now, ms | Paired ratio |\n|---|---:|---:|---:|')
  for (const entries of [['rollcall/sim'], ['rollcall/sim/node', 'rollcall/sim']]) {
    const times = paired(
      pairs,
      () => importMs(base, entries),
      () => importMs(ROOT, entries),
    )
    const medians = [0, 1].map((side) => median(times.map((pair) => pair[side] as number)).toFixed(0))
    printRow(entries.join(' and '), ...medians, median(times.map(([before, now]) => now / before)).toFixed(2))
  }
  console.log()
}

function compareWorkers(pairs: number, shares: readonly number[]): void {
  const costs = paired(
    pairs,
    () => search(1),
    () => search(2),
  )
  const alone = costs.map(([one]) => one)
  const middle = (all: readonly Cost[], field: keyof Cost): number => median(all.map((cost) => cost[field]))
  const row = (workers: number, all: readonly Cost[], timeRatio?: number): void => {
    const shareSeconds = middle(all, 'shareSeconds')
    const time = timeRatio === undefined ? ['', ''] : [middle(all, 'seconds').toFixed(1), timeRatio.toFixed(2)]
    const share = [shareSeconds.toFixed(1), (shareSeconds / middle(alone, 'shareSeconds')).toFixed(2)]
    printRow(workers, ...time, ...share, middle(all, 'cpuSeconds').toFixed(1))
  }
  console.log(`${middle(alone, 'runs')} runs, Node ${process.versions.node}\n`)
  printRow('Workers', 'Time, s', 'Of one thread', 'CPU of the busiest thread, s', 'Of one thread', 'All CPU, s')
  console.log('|---:|---:|---:|---:|---:|---:|')
  row(1, alone, 1)
  row(
    2,
    costs.map(([, two]) => two),
    median(costs.map(([one, two]) => two.seconds / one.seconds)),
  )
  // Their time would depend on the machine's cores.
  for (const workers of shares) row(workers, [search(workers)])
}

const pairs = count('pairs', values.pairs)
const shares = values.shares === '' ? [] : values.shares.split(',').map((text) => count('shares', text))
if (values.base !== undefined) compareImports(folderOf('base', values.base), count('imports', values.imports))
compareWorkers(pairs, shares)
