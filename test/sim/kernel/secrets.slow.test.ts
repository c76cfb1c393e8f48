/** What people share of a failure has no real secret, and still replays. */
import { readFileSync } from 'node:fs'
import net from 'node:net'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { inflateRawSync } from 'node:zlib'
import { afterEach, expect, it, vi } from 'vitest'
import { checkProperty, Simulation } from '../../../sim/index.ts'
import { jsonWithoutSecrets, withoutSecrets, withSecrets } from '../../../sim/kernel/secrets.ts'
import { answersNode } from '../node/hosts.ts'
import { project } from '../node/projects.ts'

answersNode()
afterEach(() => vi.unstubAllEnvs())

const KEY = 'madeup_4eC39HqLyjWDarjtT1zdp7dc'
const SEARCH = { seed: 1, members: 2, runs: 1, shrinkRuns: 0 }

/** The page, and the data that is packed into it. */
function reportText(file: string): string {
  const html = readFileSync(file, 'utf8')
  return html + inflateRawSync(Buffer.from(/show\('([^']+)'\)/.exec(html)[1], 'base64')).toString()
}

it.each([
  ['API_KEY', KEY, `?key=${KEY}&a`, '?key=[hidden:API_KEY]&a'],
  ['DB_PASS', 'p@ss/w0rd"1', 'p%40ss%2Fw0rd%221 "p@ss/w0rd\\"1"', '[hidden:DB_PASS:2] "[hidden:DB_PASS]"'],
  ['DATABASE_URL', 'pg://shop:Tr0ub%40dor@db/x', 'shop:Tr0ub%40dor@db', 'shop:[hidden:DATABASE_URL]@db'],
  ['DATABASE_URL', 'pg://shop:Tr0ub%40dor@db/x', 'as Tr0ub@dor', 'as [hidden:DATABASE_URL:3]'],
  ['ROLLCALL_KEYS', `${KEY},second-key-2`, 'second-key-2', '[hidden:ROLLCALL_KEYS:4]'],
  ['TLS_KEY', `-----BEGIN KEY-----\n${KEY}\n-----END KEY-----`, `m0: ${KEY}`, 'm0: [hidden:TLS_KEY:3]'],
  ['AWS_SECRET', '/alrXUtnFEMI/K7MDENG/bPxRfiCY', '/alrXUtnFEMI/K7MDENG/bPxRfiCY', '[hidden:AWS_SECRET]'],
  ['API_KEY', KEY, `a ${KEY.slice(0, 19)}… b`, 'a [hidden]… b'],
  ['API_KEY', KEY, `a ${KEY.slice(0, 9)} … ${KEY.slice(-7)} b`, 'a [hidden] … [hidden] b'],
])('hides %s=%j in %j', (name, value, text, expected) => {
  vi.stubEnv(name, value)
  expect(withoutSecrets(text)).toBe(expected)
})

it.each([
  ['POSTGRES_PASSWORD', 'postgres'],
  ['REGION', 'eu-central-1'],
  ['KEY_FILE', '/etc/shop/key1'],
  ['TOKEN_TTL_MS', '86400000'],
  ['SECRET', 'a1-b2'],
])('leaves %s=%s', (name, value) => {
  vi.stubEnv(name, value)
  expect(withoutSecrets(`with ${value}`)).toBe(`with ${value}`)
})

it('keeps JSON valid, and gives the secrets back where their variables are set', () => {
  vi.stubEnv('API_KEY', 'quo"te\\d-1')
  const data = { 'quo"te\\d-1': ['Bearer quo"te\\d-1', 86_400_000] }
  const shared = JSON.parse(jsonWithoutSecrets(JSON.stringify(data)))
  expect(shared).toEqual({ '[hidden:API_KEY]': ['Bearer [hidden:API_KEY]', 86_400_000] })
  expect(withSecrets(shared)).toEqual(data)
  vi.unstubAllEnvs()
  expect(withSecrets(shared)).toEqual(shared)
})

it("A program's .env reaches neither the message nor the reports", async () => {
  const folder = project({
    '.env': `PAYMENT_KEY=${KEY}\nDATABASE_URL=postgres://shop:Tr0ub4dor<3@db/shop`,
    'entry.cjs': `process.loadEnvFile(__dirname + '/.env')
      const { DATABASE_URL, PAYMENT_KEY } = process.env
      console.log('connecting to', DATABASE_URL)
      exports.pay = () => fetch('http://api/charge?key=' + PAYMENT_KEY).catch(() => 'no ' + PAYMENT_KEY)
      exports.check = () => { throw new Error('cannot reach ' + DATABASE_URL) }
      setInterval(() => {}, 1e6)`,
  })
  const program = () => ({ entry: join(folder, 'entry.cjs') })
  const error = await checkProperty({
    ...SEARCH,
    reportDirectory: folder,
    program,
    calls: ['pay'],
    call: (app) => app.pay(),
    finally: { paid: (sim) => sim.service(sim.running[0]).check() },
  }).catch((thrown) => thrown)
  await using sim = new Simulation({ seed: 1, members: 1, program })
  await sim.run(137)
  await sim.call('m0', (app) => app.pay())
  await sim.report(join(folder, 'run.svg'))
  const shared = [inspect(error), reportText(error.counterexample.reportFile)]
  for (const text of shared) expect(text).toContain('shop:[hidden:DATABASE_URL]@db')
  expect([...shared, readFileSync(join(folder, 'run.svg'), 'utf8')].join()).not.toMatch(/4eC39H|1zdp7dc|Tr0ub4/)
})

it('A scenario whose payload is a secret is saved without it, and replays', async () => {
  vi.stubEnv('API_KEY', KEY)
  const options = {
    ...SEARCH,
    reportDirectory: project(),
    service: () => ({}),
    calls: [{ token: KEY }],
    call: (_, { token }) => token === KEY,
    finally: { 'nobody logs in': (_, calls) => !calls.some(({ answer }) => answer) },
  }
  const { message, counterexample } = await checkProperty(options).catch((error) => error)
  const { scenarioFile, reportFile, traceHash } = counterexample
  expect(message + readFileSync(scenarioFile, 'utf8') + reportText(reportFile)).not.toContain('4eC39H')
  const { seed: _, runs: __, ...rest } = options
  await expect(checkProperty({ ...rest, replay: scenarioFile })).rejects.toMatchObject({
    counterexample: { traceHash },
  })
})

it("A refused host's name and a payload stay text in the message", async () => {
  const forged = 'a\x1b[2J\u009b\u2028\n::error::forged'
  const { message } = await checkProperty({
    ...SEARCH,
    reportDirectory: project(),
    service: () => void net.connect(80, forged).on('error', () => {}),
    replay: { seed: 1, members: 2, steps: [{ atMs: 1300, do: 'call', host: 'm0', with: forged }] },
    seed: undefined,
    runs: undefined,
    call: () => {},
    finally: { works: () => false },
  }).catch((error) => error)
  expect(message).toContain('Every connection to a')
  expect(['\x1b', '\u009b', '\u2028', '\n::error'].filter((text) => message.includes(text))).toEqual([])
})
