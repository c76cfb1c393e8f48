/** Real packages that have addons, or that try what is not simulated. Needs the registry. */
import { execFileSync } from 'node:child_process'
import { beforeAll, expect, it } from 'vitest'
import { answersNode } from '../hosts.ts'
import { temporaryProject } from '../projects.ts'
import { collectWarnings } from '../warnings.ts'

const PACKAGES = [
  'bcrypt@6.0.0',
  'sharp@0.35.6',
  'better-sqlite3@13.3.0',
  'terminal-size@4.0.1',
  '@sentry/node@11.31.0',
]

answersNode()
const warnings = collectWarnings()
const { folder, save, evaluate } = temporaryProject()

beforeAll(() => {
  save('package.json', '{}')
  execFileSync('npm', ['install', '--silent', '--ignore-scripts', '--no-audit', '--prefer-offline', ...PACKAGES], {
    cwd: folder,
  })
}, 600_000)

type Case = [name: string, route: string, answer: string, warningCount: number]

const CASES: Case[] = [
  ['bcrypt', "lib.compare('secret', await lib.hash('secret', 10))", 'true', 0],
  ['bcrypt', "Promise.race([10, 4].map((cost) => lib.hash('a', lib.genSaltSync(cost)))).then(lib.getRounds)", '10', 0],
  [
    'sharp',
    "(await lib({ create: { width: 9, height: 9, channels: 3, background: 'red' } }).raw().toBuffer()).length",
    '243',
    0,
  ],
  ['terminal-size', 'lib.default().columns', '80', 1],
  ['@sentry/node', '(lib.init({}), lib.isInitialized())', 'true', 1],
  ['better-sqlite3', "lib(':memory:').prepare('SELECT 7').pluck().get()", '7', 0],
]

it.each(CASES)(
  'A route that uses %s answers in time, and its run repeats (%#)',
  async (name, route, answer, warningCount) => {
    const body = `const lib = require('${name}')
    require('http').createServer(async (_, response) => response.end(String(await ${route}))).listen(80)
    return (await fetch('http://m0', { signal: AbortSignal.timeout(100) })).text()`
    const first = await evaluate(body)
    expect(first.result).toBe(answer)
    expect(await evaluate(body)).toEqual(first)
    expect(warnings).toEqual(Array.from({ length: warningCount }, () => expect.stringContaining(name)))
  },
)
