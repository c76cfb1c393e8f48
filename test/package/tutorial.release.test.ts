/** The tutorial's own commands and files, in an empty folder beside the tarball. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { blocksIn, freePort } from '../readme/programs.ts'
import { read } from '../repository.ts'
import { LIMIT_MS, output, pack, Project } from './packed.ts'
import { CURRENT, current, NODE_20, NODE_24, NODE_TYPES, pathWith } from './pinned-tools.ts'

vi.setConfig({ testTimeout: LIMIT_MS, hookTimeout: 2 * LIMIT_MS })

const page = read('src/docs/tutorial.md')
const blocksOf = (wanted: string) => blocksIn(page).flatMap(({ language, text }) => (language === wanted ? text : []))
const [setup, terminals] = blocksOf('sh')

async function freeTcpPort(): Promise<number> {
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}

describe.runIf(process.platform === 'linux').each([
  { major: 24, node: NODE_24, tools: [current('npm')], vitest: CURRENT.vitest, needsTsx: false },
  { major: 20, node: NODE_20, tools: [], vitest: '4.1.12', needsTsx: true },
])('The tutorial on Node $major', ({ major, node, tools, vitest, needsTsx }) => {
  const parent = new Project()
  const folder = join(parent.folder, 'service')
  let path = ''
  const shell = (script: string) => output(folder, 'env', path, 'sh', '-ec', script)

  /** Returns a function that acts as Ctrl-C does, on the whole process group. */
  function openTerminal(script: string): () => void {
    const child = spawn('env', [path, 'sh', '-c', script], { cwd: folder, detached: true, stdio: 'ignore' })
    const interrupt = () => {
      if (child.exitCode === null && child.signalCode === null) process.kill(-Number(child.pid), 'SIGINT')
    }
    onTestFinished(interrupt)
    return interrupt
  }

  beforeAll(async () => {
    for (const name of ['rollcall', 'service']) mkdirSync(join(parent.folder, name))
    await pack(join(parent.folder, 'rollcall'))
    path = await pathWith(node, ...tools)
    const versions = { typescript: CURRENT.typescript, vitest, '@types/node': NODE_TYPES }
    await shell(setup.replaceAll(/\S+/g, (word) => (word in versions ? `${word}@${versions[word]}` : word)))
    if (needsTsx) await shell('npm install -D tsx@4.23.16')
    const names = [...page.matchAll(/Save this as `(.*?)`/g)].map(([, name]) => name)
    for (const [index, text] of blocksOf('ts').entries()) parent.write(`service/${names[index]}`, text)
  })
  afterAll(() => parent[Symbol.dispose]())

  it('installs tsx only where Node needs it', async () => {
    expect(await shell('node --version')).toContain(`v${major}.`)
    expect(existsSync(join(folder, 'node_modules/tsx'))).toBe(needsTsx)
  })

  it('has no type errors', async () => {
    expect(await shell('npx tsc')).toBe('')
  })

  it('passes its test', async () => {
    expect(await shell('npx vitest run')).toContain('1 passed')
  })

  it('keeps a pool of peers in three processes', async () => {
    const ports = {}
    for (const port of [7001, 7002, 7003]) ports[port] = await freePort()
    for (const port of [8081, 8082, 8083]) ports[port] = await freeTcpPort()
    const commands = needsTsx ? terminals.replaceAll('node main.ts', 'npx tsx main.ts') : terminals
    const [shared, ...lines] = commands.replaceAll(/\d{4}/g, (port) => ports[port]).split('\n')
    const [, , interruptLast] = lines.map((line) => openTerminal(`${shared}\n${line}`))
    const pool = async () => {
      const names = new Set<string>()
      for (let call = 0; call < 10; call++) {
        const response = await fetch(`http://127.0.0.1:${ports[8081]}`)
        names.add((await response.text()).trim())
      }
      return [...names].toSorted()
    }

    await expect.poll(pool, { timeout: 60_000 }).toEqual(['m1', 'm2'])
    interruptLast()
    await expect.poll(pool, { timeout: 60_000 }).toEqual(['m1'])
    expect(await shell(`npx rollcall why m2 127.0.0.1:${ports[7001]}`)).toContain('graceful')
  })
})
