import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { storedFile } from '../../../src/net/stored-file.ts'
import { formatPeers, parsePeers } from '../../../src/runtime/saved-peers/format.ts'
import { HAS_POSIX_FILES } from '../../platform.ts'
import { ROOT } from '../../repository.ts'

const PATIENT = { timeout: 20_000 }

function temporaryFile() {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-peers-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }))
  return { folder, file: join(folder, 'peers.json') }
}

async function member(options: object = {}) {
  const cluster = new Cluster({ cluster: 'shop', host: '127.0.0.1', port: 0, ...options })
  const warnings: string[] = []
  cluster.on('warning', ({ code, message }) => code === 'ROLLCALL_SEEDS_FILE' && warnings.push(message))
  onTestFinished(() => cluster.close())
  await cluster.start({ joinTimeoutMs: 20_000 })
  return { cluster, warnings, address: cluster.self.address }
}

const savedPorts = (file: string) =>
  parsePeers('shop', readFileSync(file, 'utf8')).peers.map(({ address }) => address.port)

describe('seedsFile', () => {
  it.runIf(HAS_POSIX_FILES)('follows a chain of relative links to a file that does not exist yet', async () => {
    const { folder, file } = temporaryFile()
    mkdirSync(join(folder, 'volume/release'), { recursive: true })
    symlinkSync('volume/release', join(folder, 'current'))
    symlinkSync('current/../link.json', file)
    symlinkSync('shared.json', join(folder, 'volume/link.json'))
    await storedFile(file).replace('peers')
    expect(readFileSync(join(folder, 'volume/shared.json'), 'utf8')).toBe('peers')
    expect(lstatSync(file).isSymbolicLink()).toBe(true)
  })

  it.runIf(HAS_POSIX_FILES).each(['peers.json', 'missing/peers.json'])('keeps a link to %s', async (target) => {
    const { file } = temporaryFile()
    symlinkSync(target, file)
    await expect(storedFile(file).replace('peers')).rejects.toThrow(/ELOOP|ENOENT/)
    expect(lstatSync(file).isSymbolicLink()).toBe(true)
  })

  it.runIf(HAS_POSIX_FILES)('names the target of a link into a missing directory', async () => {
    const { file } = temporaryFile()
    symlinkSync('volume.d/saved.json', file)
    const { warnings } = await member({ seeds: [(await member()).address], seedsFile: file })
    await expect.poll(() => warnings, PATIENT).toEqual([expect.stringMatching(/link target .*\.d\/saved\.json/)])
  })

  it('reads format 1', () => {
    const text = readFileSync(join(ROOT, 'test/compatibility/peers-format-1.json'), 'utf8')
    expect(parsePeers('shop', text)).toEqual({
      peers: [
        { address: { host: '10.0.0.1', port: 7390 }, seenAtMs: 1798221600000 },
        { address: { host: 'fd00::2', port: 7001 }, seenAtMs: 1798218000000 },
      ],
    })
  })

  it.runIf(HAS_POSIX_FILES)('rejoins a member whose seed is gone, given as a URL of a symbolic link', async () => {
    const { folder, file } = temporaryFile()
    const link = join(folder, 'link')
    writeFileSync(file, '')
    symlinkSync(file, link)
    const seed = await member()
    const other = await member({ seeds: [seed.address] })
    const options = { name: 'returning', seeds: [seed.address], seedsFile: pathToFileURL(link) }
    const first = await member(options)
    await expect.poll(() => savedPorts(file), PATIENT).toHaveLength(2)
    await Promise.all([first.cluster.leave(), seed.cluster.leave()])
    const second = await member(options)
    expect([second.cluster.joined, second.cluster.member(other.cluster.self.name)?.address]).toEqual([
      true,
      other.address,
    ])
    expect([first.warnings, second.warnings, lstatSync(link).isSymbolicLink()]).toEqual([[], [], true])
  })

  it.each([
    ['truncated', '{\n  "type": "rollcall-peers",\n  "for'],
    ['zero-filled', '\0'.repeat(200)],
    [
      'wrongly edited',
      '{ "type": "rollcall-peers", "format": 1, "cluster": "shop", "peers": [{ "address": "a.example" }, null] }',
    ],
  ])('warns of a %s file and rewrites it', async (_, text) => {
    const { file } = temporaryFile()
    writeFileSync(file, text)
    const seed = await member()
    const { warnings } = await member({ seeds: [seed.address], seedsFile: file })
    await expect.poll(() => savedPorts(file), PATIENT).toEqual([seed.cluster.self.port])
    expect(warnings).toEqual([expect.stringMatching(/damaged.*will be rewritten/)])
  })

  it.each(['utf8', 'utf16le'] as const)('rejoins from a file that an editor saved in %s', async (encoding) => {
    const { file } = temporaryFile()
    const { port } = (await member()).cluster.self
    const text = formatPeers('shop', [{ address: { host: '127.0.0.1', port }, seenAtMs: Date.now() }])
    writeFileSync(file, `\ufeff${text}`, encoding)
    const { cluster, warnings } = await member({ seedsFile: file })
    expect([cluster.size, warnings]).toEqual([2, []])
  })

  it.each(HAS_POSIX_FILES ? [0o600, 0o666] : [0o666])(
    'keeps the mode %i, also where Node denies fdatasync and fchmod',
    async (mode) => {
      const { file } = temporaryFile()
      const handle = await open(file, 'w')
      await handle.close()
      chmodSync(file, mode)
      for (const method of ['datasync', 'chmod']) {
        const denied = vi.spyOn(Object.getPrototypeOf(handle), method).mockRejectedValue({ code: 'ERR_ACCESS_DENIED' })
        onTestFinished(() => denied.mockRestore())
      }
      const { warnings } = await member({ seeds: [(await member()).address], seedsFile: file })
      await expect.poll(() => savedPorts(file), PATIENT).toHaveLength(1)
      expect([statSync(file).mode & 0o777, warnings]).toEqual([mode, []])
    },
  )

  it.each([
    ['another name', formatPeers('other', [])],
    ['of this cluster', formatPeers('other', []).slice(0, -4)],
    ['of this cluster', '{ "type": "rollcall-peers", "format": 2, "pe'],
    ['not a file of saved peers', 'export default { "type": "rollcall-peers" }'],
    ['format 2', '{ "type": "rollcall-peers", "format": 2 }'],
    ['not a file of saved peers', '{ "name": "my-service" }'],
    ['not a file of saved peers', 'PORT=80\n'],
  ])('warns "%s" and leaves that file alone', async (problem, text) => {
    const { file } = temporaryFile()
    writeFileSync(file, text)
    const { cluster, warnings } = await member({ seeds: [(await member()).address], seedsFile: file })
    await expect.poll(() => warnings, PATIENT).toEqual([expect.stringContaining(problem)])
    await cluster.leave()
    expect(readFileSync(file, 'utf8')).toBe(text)
  })

  it.each([
    ['missing/peers.json', 'cannot be written (ENOENT)'],
    ['.', 'cannot be read (not a regular file)'],
  ])('joins despite the path %s', async (path, problem) => {
    const { cluster, warnings } = await member({
      seeds: [(await member()).address],
      seedsFile: join(temporaryFile().folder, path),
    })
    await expect.poll(() => warnings, PATIENT).toEqual([expect.stringContaining(problem)])
    expect(cluster.size).toBe(2)
  })

  it('is readable after its writer is killed while it saves, and leftovers are removed', async () => {
    const { folder, file } = temporaryFile()
    const seed = await member()
    const text = formatPeers('shop', [
      { address: { host: '127.0.0.1', port: seed.cluster.self.port }, seenAtMs: Date.now() },
    ])
    // A member saves at most once a second, so its writer runs in a loop instead.
    const writer = `
      const { storedFile } = await import(${JSON.stringify(pathToFileURL(join(ROOT, 'dist/test/rollcall/src/net/stored-file.js')))})
      const file = storedFile(${JSON.stringify(file)})
      for (let saves = 0; ; saves++) {
        await file.replace(${JSON.stringify(text)})
        if (saves === 0) console.log('saved')
      }`
    const leftovers = () => readdirSync(folder).filter((name) => name !== 'peers.json')
    for (let kills = 0; kills < 60 && leftovers().length < 3; kills++) {
      const child = spawn(process.execPath, ['--input-type=module', '--eval', writer], {
        stdio: ['ignore', 'pipe', 'inherit'],
      })
      await once(child.stdout, 'data')
      await sleep(kills % 7)
      child.kill('SIGKILL')
      await once(child, 'exit')
      expect(readFileSync(file, 'utf8')).toBe(text)
    }
    expect(leftovers().length).toBe(3)
    for (const name of leftovers()) utimesSync(join(folder, name), 0, 0)
    await member({ seeds: [seed.address] })
    const { cluster, warnings } = await member({ seedsFile: file })
    await expect.poll(leftovers, PATIENT).toEqual([])
    expect([cluster.size, warnings]).toEqual([3, []])
  })
})
