/** Files below `/data`, which each simulated machine has for itself: each call does what the real `node:fs` does in a real folder. */
import fs from 'node:fs'
import { mkdir, mkdtemp, open, readFile, rm, writeFile } from 'node:fs/promises'
import { devNull, tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { answersNode, hosts } from '../hosts.ts'

answersNode()

let real = ''
beforeAll(async () => void (real = await mkdtemp(join(fs.realpathSync(tmpdir()), 'rollcall-files-'))))
afterAll(() => rm(real, { recursive: true }))

type Name = 'appendFile' | 'access' | 'chmod' | 'copyFile' | 'lstat' | 'mkdir' | 'readFile' | 'readdir' | 'readlink' | 'realpath' | 'rename' | 'rm' | 'rmdir' | 'stat' | 'truncate' | 'unlink' | 'utimes' | 'writeFile'
type Call = (...given: readonly unknown[]) => unknown

/** One after the other, in one folder. Texts that begin with `./` are paths there. */
const CALLS: readonly (readonly [Name, ...unknown[]])[] = [
  ['readFile', './a'], ['writeFile', './a', 'hello'], ['readFile', './a', 'utf8'], ['appendFile', './a', Buffer.from(' you')], ['readFile', './a'],
  ['writeFile', './a', 'x', { flag: 'wx' }], ['writeFile', './a', '', { flag: 'r+' }], ['writeFile', './a', '', { flag: 'rw' }], ['writeFile', `./${'x'.repeat(256)}`, ''], ['readFile', './a', { encoding: 'base64' }], ['truncate', './a', 2],
  ['truncate', './a', 4], ['readFile', './a', 'latin1'], ['readFile', '.'], ['writeFile', './', 'x'], ['writeFile', './no/a', 'x'], ['writeFile', './a/b', 'x'],
  ['mkdir', './b/c'], ['mkdir', './b/c/d', { recursive: true }], ['mkdir', './b/c', { recursive: true }], ['mkdir', './b'], ['mkdir', './a', { recursive: true }],
  ['copyFile', './a', './b/a'], ['copyFile', './a', './b/a', fs.constants.COPYFILE_EXCL], ['readdir', './'], ['readdir', './', { recursive: true }],
  ['readdir', './', { withFileTypes: true }], ['readdir', './', 'buffer'], ['readdir', './a'], ['readdir', './no'], ['access', './a'], ['access', './no'], ['readlink', './a'], ['realpath', './b/../a'],
  ['chmod', './a', '700'], ['stat', './a'], ['chmod', './a', 0o600], ['utimes', './a', 5, new Date(7000)], ['stat', './a'], ['lstat', './b/a', { bigint: true }], ['stat', './no'],
  ['rename', './a', './b'], ['rename', './b', './a'], ['rename', './b', './b/c/e'], ['rename', './no', './a'], ['rename', './a', './b/a'], ['rename', './b/c', './c'],
  ['unlink', './b'], ['unlink', './a'], ['rmdir', './b'], ['rmdir', './b/a'], ['rm', './no'], ['rm', './no', { force: true }], ['rm', './b'], ['rm', './b', { recursive: true }],
  ['mkdir', './e'], ['rmdir', './e', { recursive: false }], ['writeFile', './f', 'abc'], ['readFile', './f', { buffer: Buffer.alloc(1) }],
  ['readdir', './'],
]

/** What a call returns or throws, without what differs between any two folders. */
function told(value: unknown, folder: string): unknown {
  const plain = (part: string): string => part.replaceAll(folder, '').replaceAll('\\', '/')
  if (value instanceof Error) {
    const { code, syscall, errno, path, dest, message } = value as NodeJS.ErrnoException & { readonly dest?: string }
    // Some releases of Node, such as 26.10, add the path to an error of `read`.
    if (syscall === 'read') return { code, syscall, errno, message: message.replace(/ '.*'$/, '') }
    return code?.startsWith('ERR_') === true || code === 'ABORT_ERR' ? code : { code, syscall, errno, message: plain(message), path: path && plain(path), dest: dest && plain(dest) }
  }
  if (typeof value === 'string') return plain(value)
  if (value instanceof fs.Dirent) return [value.name, plain(value.parentPath), value.isFile(), value.isDirectory()]
  if (Array.isArray(value)) return value.map((each) => told(each, folder)).toSorted((one, other) => (String(one) < String(other) ? -1 : 1))
  if (!(value instanceof Object && 'mtimeMs' in value)) return value
  const { mode, size, mtime, mtimeMs } = value as fs.Stats
  return [Object.keys(value), mode, size, (value as fs.Stats).isFile(), (value as fs.Stats).isDirectory(), ...(Number(mtimeMs) === 7000 ? [mtime, mtimeMs] : [])]
}

const FORMS: Readonly<Record<string, (name: Name) => Call>> = {
  'at once': (name) => Reflect.get(fs, `${name}Sync`) as Call,
  'with a callback': (name) => (...given) => new Promise((resolve, reject) => {
    const done = (error: Error | null, result: unknown): void => (error === null ? resolve(result) : reject(error))
    void (Reflect.get(fs, name) as Call)(...given.filter((each) => each !== undefined), done)
  }),
  'with a promise': (name) => Reflect.get(fs.promises, name) as Call,
}

async function outcomes(form: (name: Name) => Call, folder: string): Promise<readonly unknown[]> {
  const results: unknown[] = []
  for (const [name, ...given] of CALLS) {
    const placed = given.map((each) => (typeof each === 'string' && each.startsWith('.') ? join(folder, each) : each))
    const result = await (async () => form(name)(...placed))().catch((error: unknown) => error)
    results.push([name, ...given, told(result, folder)])
  }
  return results
}

describe('Files below /data', () => {
  // The simulated disk has Linux's errors on every system. Others have different numbers, and some different codes:
  // macOS refuses to unlink a directory with EPERM, not EISDIR.
  it.runIf(process.platform === 'linux').each(Object.entries(FORMS))('are written, read, listed, moved and removed as real ones, with the same errors, %s', async (_, form) => {
    // Simulated machines have this umask, whatever the user's is.
    const umask = process.umask(0o022)
    onTestFinished(() => void process.umask(umask))
    const folder = fs.mkdtempSync(join(real, 'calls-'))
    const sim = hosts({ a: () => {} })
    await sim.run(10)
    const simulated = await sim.call('a', () => {
      fs.mkdirSync('/data/calls')
      return outcomes(form, '/data/calls')
    })
    expect(simulated).toEqual(await outcomes(form, folder))
  })

  it.skipIf(process.platform === 'win32')('can be used by descriptors, handles and streams, as real ones', async () => {
    const use = async (folder: string): Promise<readonly unknown[]> => {
      const path = join(folder, 'a')
      const results: unknown[] = []
      const descriptor = fs.openSync(path, 'a+')
      results.push(fs.writeSync(descriptor, 'one'), fs.writeSync(descriptor, Buffer.from('-two-'), 1, 3), fs.writevSync(descriptor, [Buffer.from('3'), Buffer.from('4')]))
      const bytes = Buffer.alloc(4)
      results.push(fs.readSync(descriptor, bytes, 0, 4, 1), String(bytes), fs.fstatSync(descriptor).size, fs.closeSync(descriptor))
      results.push(await new Promise((resolve) => {
        fs.open(path, (_, opened) => fs.read(opened, Buffer.alloc(8), 0, 3, null, (error, read, buffer) => fs.close(opened, () => resolve([error, read, String(buffer.subarray(0, read))]))))
      }))
      await using handle = await open(path, 'r+')
      results.push(await handle.read(bytes, 0, 2, 6), (await handle.write('six', 6)).bytesWritten, await handle.readFile('utf8'), await handle.truncate(5))
      for await (const line of handle.readLines({ start: 0 })) results.push(line)
      await handle.close()
      results.push(told(fs.realpathSync.native(path), folder), handle.fd, await handle.sync().catch(({ code }: NodeJS.ErrnoException) => code), fs.existsSync(path))
      results.push(await text(fs.createReadStream('', { fd: await open(path) })))
      await pipeline(fs.createReadStream(path, { start: 1 }), fs.createWriteStream(`${path}-copy`, { flags: 'a' }))
      results.push(await text(fs.createReadStream(`${path}-copy`)))
      await writeFile(path, 'x\ny\n')
      for await (const line of createInterface(fs.createReadStream(path))) results.push(line)
      for (const call of [() => fs.readSync(fs.openSync(path, 'r'), bytes, 0, 5, null), () => fs.readSync(fs.openSync(path, 'a'), bytes), () => fs.writeSync(fs.openSync(path, 'r'), 'x')]) {
        try {
          call()
        } catch (error) {
          results.push(told(error, folder))
        }
      }
      return results
    }
    const sim = hosts({ a: () => {} })
    await sim.run(10)
    expect(await sim.call('a', () => use('/data'))).toEqual(await use(fs.mkdtempSync(join(real, 'use-'))))
  })

  it('are written in pieces, ended by signals, and removed by two at a time, as real ones', async () => {
    const use = async (folder: string): Promise<readonly unknown[]> => {
      const path = join(folder, 'a')
      const pieces = async function* (): AsyncGenerator<string | Buffer> {
        yield* ['one', Buffer.from(' two')]
      }
      await writeFile(path, pieces())
      await writeFile(path, [' three', ' four'], { flag: 'a' })
      await using handle = await open(path, 'r+')
      await writeFile(handle, ['O', 'N'])
      const stop = new AbortController()
      const stopped = [readFile(path, { signal: stop.signal }), writeFile(`${path}-large`, Buffer.alloc(3_000_000), { signal: stop.signal })]
      stop.abort()
      const results = (await Promise.allSettled(stopped)).map((each) => each.status === 'rejected' && told(each.reason, folder))
      await mkdir(join(folder, 'b/c/d'), { recursive: true })
      // On Windows a removed entry stays until the other call has closed it.
      await Promise.all([1, 2].map(() => rm(join(folder, 'b'), { recursive: true, force: true, maxRetries: 5 })))
      return [...results, await readFile(path, 'utf8'), fs.existsSync(join(folder, 'b'))]
    }
    const sim = hosts({ a: () => {} })
    await sim.run(10)
    const simulated = await sim.call('a', () => use('/data'))
    expect(simulated).toEqual(['ABORT_ERR', 'ABORT_ERR', 'ONe two three four', false])
    expect(simulated).toEqual(await use(fs.mkdtempSync(join(real, 'pieces-'))))
  })

  it('are closed once what goes on has ended', async () => {
    const sim = hosts({ a: () => {} })
    await sim.run(10)
    const written = await sim.call('a', async () => {
      const handle = await open('/data/a', 'w')
      const writing = handle.writeFile(Buffer.alloc(3_000_000))
      await handle.close()
      await writing
      return fs.statSync('/data/a').size
    })
    expect(written).toBe(3_000_000)
  })

  it('belong to one machine, and outlive its processes', async () => {
    const sim = hosts({ a: () => {}, b: () => {} })
    await sim.run(10)
    await sim.call('a', () => writeFile('/data/a', 'mine'))
    expect(await sim.call('b', () => fs.existsSync('/data/a'))).toBe(false)
    sim.restart('a')
    await sim.run(10)
    expect(await sim.call('a', () => readFile('/data/a', 'utf8'))).toBe('mine')
    expect(fs.existsSync('/data/a')).toBe(false)
  })

  it('change no more once their process has ended, whatever its code still does in that turn', async () => {
    const sim = hosts({ a: () => {} })
    await sim.run(10)
    const moments: string[] = []
    sim.on('moment', (host, moment) => {
      moments.push(moment)
      if (moments.length === 5) sim.crash(host)
    })
    const write = (): void => {
      const descriptor = fs.openSync('/data/a', 'w')
      fs.writeSync(descriptor, 'one')
      fs.fsyncSync(descriptor)
      fs.renameSync('/data/a', '/data/b')
      fs.writeSync(descriptor, ' two')
      fs.writeSync(descriptor, ' three')
    }
    await expect(sim.call('a', write)).rejects.toThrow('the process of a has ended')
    expect(moments).toEqual(['write', 'write', 'sync', 'write', 'write'])
    sim.restart('a')
    await sim.run(10)
    expect(await sim.call('a', () => fs.readFileSync('/data/b', 'utf8'))).toBe('one two')
  })

  it('may lose what was not synced when their machine vanishes, and nothing when their process crashes', async () => {
    const left = async (seed: number, end: 'crash' | 'vanish'): Promise<boolean> => {
      const sim = hosts({ a: () => {} }, { seed })
      await sim.run(10)
      await sim.call('a', () => writeFile('/data/a', 'a', { flush: true }))
      sim[end]('a')
      sim.restart('a')
      await sim.run(10)
      return sim.call('a', () => fs.existsSync('/data/a'))
    }
    const seeds = Array.from({ length: 10 }, (_, seed) => seed)
    expect(new Set(await Promise.all(seeds.map((seed) => left(seed, 'crash'))))).toEqual(new Set([true]))
    expect(new Set(await Promise.all(seeds.map((seed) => left(seed, 'vanish'))))).toEqual(new Set([true, false]))
  })

  it('find no room on a full disk, for the time that it is full', async () => {
    const sim = hosts({ a: () => {} })
    await sim.run(10)
    sim.fillDisk('a', 1000)
    expect(await sim.call('a', () => writeFile('/data/a', 'a').catch(({ code }: NodeJS.ErrnoException) => code))).toBe('ENOSPC')
    expect(sim.stats().faults['full-disk']).toBe(1)
    await sim.run(1000)
    await sim.call('a', () => writeFile('/data/a', 'a'))
  })

  it('take their time to sync on a slow disk, in which others go on unless the process waits for it', async () => {
    let ticks = 0
    const sim = hosts({ a: () => setInterval(() => ticks++, 10) })
    await sim.run(5)
    sim.slowDisk('a', 10_000, 500)
    const sync = (how: (descriptor: number) => unknown): Promise<unknown> => sim.call('a', () => how(fs.openSync('/data/a', 'a')))
    await sync((descriptor) => promisify(fs.fsync)(descriptor))
    expect(sim.now).toBeGreaterThan(505)
    expect(ticks).toBeGreaterThan(48)
    const before = ticks
    await sync((descriptor) => [fs.fsyncSync(descriptor), fs.fsyncSync(descriptor)])
    await sim.run(990)
    expect(ticks - before).toBeLessThanOrEqual(1)
  })
})

it('Elsewhere a simulated host only reads: what it writes would be there for all, and in the next run', async () => {
  const writes = [
    () => writeFile(devNull, ''), () => fs.writeFile(devNull, '', () => {}), () => fs.writeFileSync(devNull, ''), () => fs.createWriteStream(devNull), () => fs.renameSync('/data/a', devNull),
  ]
  for (const write of writes) {
    const sim = hosts({ a: () => [fs.writeFileSync('/data/a', ''), setTimeout(write, 10)] })
    await expect(sim.run(100)).rejects.toThrow('a used a real file, which cannot be simulated; write below /data, which is a disk of its own for each host')
  }
})
