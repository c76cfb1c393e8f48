/** What one member per process costs, as in production. */
import { execFileSync, fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { LAST_RELEASE, rootOf } from '../../../compatibility/builds.ts'
import { childEnvironment } from '../../../processes/environment.ts'
import { median } from '../figures.ts'

type Row = Record<string, number>

const PROCESSES = 8

function medians(rows: readonly Row[]): Row {
  return Object.fromEntries(Object.keys(rows[0]).map((name) => [name, median(rows.map((row) => row[name]))]))
}

/** Eight members beside eight processes that only send and answer one datagram a second. Each settles for as long as it is sampled. */
export async function measureIdle(seconds = 25) {
  const fleets = { rollcall: [] as Promise<Row>[], bare: [] as Promise<Row>[] }
  const previous: Record<string, string> = {}
  const children = []
  try {
    for (let index = 0; index < PROCESSES; index++) {
      for (const [kind, results] of Object.entries(fleets)) {
        const child = fork(join(import.meta.dirname, 'idle-process.js'), [kind, previous[kind] ?? '', `${seconds}`], {
          env: childEnvironment(),
        })
        children.push(child)
        const signal = AbortSignal.timeout(2000 * seconds + 60_000)
        previous[kind] = (await once(child, 'message', { signal }))[0]
        results.push(once(child, 'message', { signal }).then(([row]) => row))
      }
    }
    return [medians(await Promise.all(fleets.rollcall)), medians(await Promise.all(fleets.bare))] as const
  } finally {
    for (const child of children) child.kill('SIGKILL')
  }
}

const IMPORTER = `
  const [began, cpu] = [performance.now(), process.cpuUsage()]
  await import('rollcall')
  const { user, system } = process.cpuUsage(cpu)
  console.log(JSON.stringify({ 'import, ms': performance.now() - began, 'import, CPU ms': (user + system) / 1000 }))`

export async function measureImport(samples = 31) {
  const sample = (cwd: string): Row =>
    JSON.parse(
      execFileSync(process.execPath, ['--input-type=module', '--eval', IMPORTER], {
        cwd,
        env: childEnvironment(),
        encoding: 'utf8',
      }),
    )
  const pairs = Array.from({ length: samples }, () => [sample(rootOf('current')), sample(rootOf(LAST_RELEASE))])
  return [medians(pairs.map(([own]) => own)), medians(pairs.map(([, old]) => old))] as const
}
