/**
 * Reloads examples/workers.ts under the real PM2, installed in a temporary folder: `node dist/test/programs/pm2/main.js [--reloads N]`.
 * After each reload there must be three new members and a holder. Terms must never overlap, and peers must see only `left`.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { parseArgs, promisify } from 'node:util'

const PM2 = 'pm2@7.1.5'
const RECIPE = fileURLToPath(new URL('../../../examples/workers.js', import.meta.url))
const NAMES = ['worker-0', 'worker-1', 'worker-2']
/** Below the range from which the system assigns ports. */
const PORT = 20_000 + (process.pid % 3000) * NAMES.length
const LIMIT_MS = 60_000

interface Line {
  readonly at: number
  readonly text: string
}

interface Term {
  readonly token: number
  readonly from: number
  readonly to: number
}

const { values } = parseArgs({ options: { reloads: { type: 'string', default: '3' } } })
const reloads = Number(values.reloads)
assert(Number.isInteger(reloads) && reloads > 0, `--reloads must be a positive integer; got ${values.reloads}`)

const folder = mkdtempSync(join(tmpdir(), 'rollcall-pm2-'))
const [output, errors] = [join(folder, 'output.log'), join(folder, 'errors.log')]
const interrupt = new AbortController()
const home = join(folder, 'home')
const env = {
  ...process.env,
  UDP_PORT: `${PORT}`,
  PM2_HOME: home,
  PM2_DISABLE_VERSION_CHECK: 'true',
}

const run = (file: string, args: string[]) => promisify(execFile)(file, args, { cwd: folder, env, timeout: LIMIT_MS })
const pm2 = (...args: string[]) => run(process.execPath, [join(folder, 'node_modules/pm2/bin/pm2'), ...args])

function logged(pattern: RegExp): Line[] {
  return [...readFileSync(output, 'utf8').matchAll(/^(\S+Z) (.*)\n/gm)]
    .map(([, time = '', text = '']) => ({ at: Date.parse(time), text }))
    .filter(({ text }) => pattern.test(text))
    .toSorted((a, b) => a.at - b.at)
}

/**
 * A term ends with its job, or else with its worker. A leave does not wait for the job of a term that has already expired,
 * so that job may never log its end.
 */
function terms(): Term[] {
  return logged(/begins term/).map(({ at, text }) => {
    const [holder, , , token] = text.split(' ')
    const end =
      logged(new RegExp(`ends term ${token}$`))[0] ??
      logged(new RegExp(`sees ${holder} leave`)).find((leave) => leave.at >= at)
    return { token: Number(token), from: at, to: end?.at ?? Infinity }
  })
}

async function until(what: string, isMet: () => boolean): Promise<void> {
  const deadline = Date.now() + LIMIT_MS
  while (!isMet()) {
    assert(Date.now() < deadline, `timed out waiting for ${what}`)
    await sleep(100, undefined, { signal: interrupt.signal })
  }
}

/** Runs a PM2 command that starts three workers. */
async function deploy(...command: string[]): Promise<void> {
  const began = Date.now()
  await pm2(...command)
  const since = (pattern: RegExp): Line[] => logged(pattern).filter(({ at }) => at >= began)
  await until('three members', () => since(/sees all/).length >= NAMES.length)
  await until('a holder', () => terms().some(({ from, to }) => from >= began && to === Infinity))
  assert.equal(since(/is process/).length, NAMES.length, 'a worker was restarted')
  if (command[0] === 'reload')
    for (const name of NAMES) assert(since(new RegExp(`sees ${name} leave: left`)).length > 0, `none saw ${name} leave`)
  console.log(`pm2 ${command[0]}: three new members and a holder after ${Date.now() - began} ms`)
}

function checkHistory(): void {
  assert.deepEqual(logged(/leave: (?!left)/), [], 'a worker did not leave gracefully')
  assert.equal(readFileSync(errors, 'utf8'), '', 'a worker printed an error or a warning')
  const history = terms()
  const vacancies = history.slice(1).map((term, index) => {
    const previous = history[index] as Term
    assert(previous.to <= term.from, `terms ${previous.token} and ${term.token} overlap`)
    assert(previous.token < term.token, `token ${term.token} follows ${previous.token}`)
    return term.from - previous.to
  })
  console.log(`${history.length} terms without overlap; vacant for ${vacancies.join(', ')} ms`)
}

for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => interrupt.abort())
try {
  mkdirSync(home)
  // Without the file `touch`, PM2 reports its first run over the internet.
  for (const file of [join(home, 'touch'), output, errors]) writeFileSync(file, '')
  await run('npm', ['install', '--prefix', folder, '--prefer-offline', '--no-audit', '--no-fund', PM2])
  try {
    const logs = ['--merge-logs', '--output', output, '--error', errors]
    await deploy('start', RECIPE, '-i', `${NAMES.length}`, '--kill-timeout', '10000', ...logs)
    for (let reload = 0; reload < reloads; reload++) await deploy('reload', 'workers')
    checkHistory()
  } catch (error) {
    console.error(readFileSync(output, 'utf8'), readFileSync(errors, 'utf8'))
    throw error
  } finally {
    await pm2('kill')
  }
} finally {
  rmSync(folder, { recursive: true, force: true })
}
