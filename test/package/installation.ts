/** A folder with pinned npm packages, for the checks that run other people's software for minutes. */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'

/** Only catches a hang. */
export const COMMAND_LIMIT_MS = 1_800_000

const NPM_FLAGS = ['--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund']

/** As in the manual, since js-redis-server names older clients as its peers. */
const OVERRIDES = { 'js-redis-server': { ioredis: '>=1', redis: '>=1' } }

/** If set, installations stay in this folder, and later runs reuse them. */
const KEPT_IN = process.env['ROLLCALL_INSTALLS']

export class Installation implements Disposable {
  readonly folder: string
  readonly #packages: readonly string[]

  constructor(name: string, packages: readonly string[]) {
    const key = createHash('sha256').update(packages.join()).digest('hex').slice(0, 8)
    this.folder = KEPT_IN ? resolve(KEPT_IN, `${name}-${key}`) : mkdtempSync(join(tmpdir(), `rollcall-${name}-`))
    this.#packages = packages
  }

  async install(): Promise<void> {
    await this.once('installed', async () => {
      mkdirSync(this.folder, { recursive: true })
      writeFileSync(
        join(this.folder, 'package.json'),
        JSON.stringify({ name: 'user', private: true, overrides: OVERRIDES }),
      )
      await this.run('npm', 'install', ...NPM_FLAGS, ...this.#packages)
    })
  }

  /** Skips a step that has succeeded in this folder. */
  async once(step: string, work: () => Promise<void>): Promise<void> {
    const marker = join(this.folder, `.${step}`)
    if (existsSync(marker)) return
    await work()
    writeFileSync(marker, '')
  }

  /** Resolves with the standard output of a command that must succeed. */
  async run(command: string, ...args: readonly string[]): Promise<string> {
    const options = { cwd: this.folder, timeout: COMMAND_LIMIT_MS, killSignal: 'SIGKILL', maxBuffer: 64 << 20 } as const
    return (await promisify(execFile)(command, args, options)).stdout
  }

  node(...args: readonly string[]): Promise<string> {
    return this.run(process.execPath, ...args)
  }

  [Symbol.dispose](): void {
    if (!KEPT_IN) rmSync(this.folder, { recursive: true, force: true })
  }
}
