/** The commands and files of "Build a service", in an empty folder beside the tarball. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { ORDINARY_KEY } from '../ordinary.ts'
import { blocksIn, freePort } from '../readme/programs.ts'
import { read } from '../repository.ts'
import { LIMIT_MS, output, pack, Project } from './packed.ts'
import { CURRENT, current, pathWith } from './pinned-tools.ts'

vi.setConfig({ testTimeout: LIMIT_MS, hookTimeout: 2 * LIMIT_MS })

const pages = read('src/docs/service.md')
const blocksOf = (wanted: string) => blocksIn(pages).flatMap(({ language, text }) => (language === wanted ? text : []))
const [setup, terminals, roles] = blocksOf('sh')

async function freeTcpPort(): Promise<number> {
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}

describe.runIf(process.platform === 'linux')('The starting pages', () => {
  const parent = new Project()
  const folder = join(parent.folder, 'service')
  let path = ''
  const shell = (script: string) => output(folder, 'env', path, 'sh', '-ec', script)

  /** The lines of a block, with free ports in place of its own. */
  async function onFreePorts(block: string) {
    const ports = {}
    for (const [port] of block.matchAll(/\b[78]0\d\d\b/g))
      ports[port] ??= await (port.startsWith('7') ? freePort() : freeTcpPort())
    const lines = block.replaceAll(/\d{4}/g, (port) => ports[port])
    return { ports, lines: lines.split('\n') }
  }

  /** `stop` acts as Ctrl-C does, on the whole process group. */
  function openTerminal(script: string) {
    const child = spawn('env', [path, 'sh', '-c', script], { cwd: folder, detached: true })
    const stop = (signal = 'SIGINT') => {
      if (child.exitCode === null && child.signalCode === null) process.kill(-Number(child.pid), signal)
    }
    onTestFinished(() => stop())
    const terminal = { stop, output: '' }
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (part) => (terminal.output += part))
    return terminal
  }

  beforeAll(async () => {
    for (const name of ['rollcall', 'service']) mkdirSync(join(parent.folder, name))
    await pack(join(parent.folder, 'rollcall'))
    path = await pathWith(current('npm'))
    const versions = { typescript: CURRENT.typescript, '@types/node': CURRENT['@types/node'] }
    await shell(setup.replaceAll(/\S+/g, (word) => (word in versions ? `${word}@${versions[word]}` : word)))
    const names = [...pages.matchAll(/Save this as `(.*?)`/g)].map(([, name]) => name)
    for (const [index, text] of blocksOf('ts').entries()) parent.write(`service/${names[index]}`, text)
  })
  afterAll(() => parent[Symbol.dispose]())

  it('has no type errors', async () => {
    expect(await shell('npx tsc')).toBe('')
  })

  it('passes its tests, with a short search', async () => {
    const search = join(folder, 'faults.test.ts')
    writeFileSync(search, readFileSync(search, 'utf8').replace('{ signal })\n', '{ signal, runs: 2 })\n'))
    expect(await shell('node --test --test-reporter=tap *.test.ts')).toContain('# pass 4\n')
  })

  it('keeps a pool of peers in three processes', async () => {
    const { ports, lines } = await onFreePorts(terminals)
    const [, , last] = lines.slice(1).map((line) => openTerminal(`${lines[0]}\n${line}`))
    const pool = async () => {
      const names = new Set<string>()
      for (let call = 0; call < 10; call++) {
        const response = await fetch(`http://127.0.0.1:${ports[8081]}`)
        names.add((await response.text()).trim())
      }
      return [...names].toSorted()
    }

    await expect.poll(pool, { timeout: 60_000 }).toEqual(['m1', 'm2'])
    last.stop()
    await expect.poll(pool, { timeout: 60_000 }).toEqual(['m1'])
    expect(await shell(`npx --no-install rollcall why m2 127.0.0.1:${ports[7001]}`)).toContain('graceful')
  })

  it('serves through workers with two roles, and is not ready once one role has left', async () => {
    const { ports, lines } = await onFreePorts(roles.replace(/\$\(openssl.*\)/, ORDINARY_KEY))
    const [, stock, front] = lines
      .slice(1)
      .map((line) => openTerminal(`${lines[0]} DRAIN_MS=100\n${line.replace(/&$/, '')}`))
    const get = (path) =>
      fetch(`http://127.0.0.1:${ports[8080]}${path}`).then(async (reply) => `${reply.status} ${await reply.text()}`)

    await expect.poll(() => get('/ready'), { timeout: 60_000 }).toBe('200 ')
    expect(pages).toContain(`prints \`${(await get('/tea')).replace('200 ', '')}\``)
    expect(await get('/coffee')).toBe('404 ')
    expect(await get('/metrics')).toContain('rollcall_pool_calls_total{pool="stock"} 2')

    stock.stop('SIGTERM')
    await expect.poll(() => front.output, { timeout: 60_000 }).toMatch(/^join \S+ stock$[^]*^leave \S+ left$/m)
    expect(await get('/ready')).toBe('503 ')
  })
})
