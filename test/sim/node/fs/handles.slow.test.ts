/** File handles, their streams and open directories behave as real ones, in whatever order the disk finishes its calls. */
import { once } from 'node:events'
import fs from 'node:fs'
import { open, opendir, readFile, statfs, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { afterAll, expect, it } from 'vitest'
import { answersNode, hosts } from '../hosts.ts'

answersNode()

const real = fs.mkdtempSync(join(tmpdir(), 'rollcall-handles-'))
afterAll(() => fs.rmSync(real, { recursive: true }))

const codeOf = ({ code, message }) => code ?? message
const attempt = async (call) => {
  try {
    return await call()
  } catch (error) {
    return codeOf(error)
  }
}

async function* failing() {
  yield 'one'
  throw new Error('the source failed')
}

/** Each gets an open file with three lines. */
const USES = {
  'the first of its lines': async (file) => {
    for await (const line of file.readLines()) return line
  },
  'a read stream that is under way': async (file) => {
    const stream = file.createReadStream({ highWaterMark: 2 })
    await once(stream, 'data')
    await file.close()
    return stream.destroyed
  },
  'a read stream that was never read': (file) => void fs.createReadStream('', { fd: file }),
  'read streams without autoClose': async (file) => [
    await text(file.createReadStream({ autoClose: false, start: 3 })),
    await text(file.createReadStream({ autoClose: false, start: 0, end: 1 })).catch(codeOf),
  ],
  'a write stream that has just been ended': (file) => void file.createWriteStream({ flush: true }).end('new'),
  'a write stream that is still open': (file) => {
    const stream = file.createWriteStream()
    for (const piece of 'abc') stream.write(piece)
  },
  'a write stream without autoClose': (file) => void file.createWriteStream({ autoClose: false }).write('new'),
  'a stream that closes it': async (file) => {
    await once(file.createWriteStream().end('new'), 'close')
    return [file.fd, await file.stat().catch(({ code, message }) => [code, message])]
  },
  'a web stream that was read to its end': async (file) => {
    let read = ''
    for await (const chunk of file.readableWebStream()) read += Buffer.from(chunk)
    return [read, (await file.stat()).size, await attempt(() => file.readableWebStream())]
  },
  'a web stream with a reader': async (file) => {
    const reader = file.readableWebStream({ type: 'bytes' }).getReader()
    await reader.read()
    await file.close()
    return reader.read()
  },
  'a cancelled web stream': async (file) => {
    await file.readableWebStream({ type: 'bytes' }).cancel()
    return (await file.stat()).size
  },
  'a source that throws': async (file) => [
    await file.writeFile(failing()).catch(codeOf),
    await writeFile(file, Readable.from(failing())).catch(codeOf),
    (await file.write('!')).bytesWritten,
  ],
  'a source that is aborted': async (file) => {
    const stop = new AbortController()
    async function* pieces() {
      yield 'one'
      stop.abort()
      yield 'two'
    }
    const { signal } = stop
    const aborted = [await file.writeFile(pieces(), { signal }).catch(codeOf)]
    return [aborted, await file.writeFile([], { signal }).catch(codeOf), (await file.write('!')).bytesWritten]
  },
  'pieces that are still being written': (file) => void file.writeFile(['a', 'b', 'c']),
}

it.each(Object.entries(USES))('A handle closes as in Node after %s', async (_, use) => {
  const run = async (folder) => {
    const path = join(folder, 'orders.csv')
    await writeFile(path, 'id,total\n1,20\n2,35\n')
    const file = await open(path, 'r+')
    const result = await use(file)
    await file.close()
    return [result, file.fd, await readFile(path, 'utf8')]
  }
  const expected = await run(real)
  for (let seed = 1; seed <= 12; seed++) {
    await using sim = hosts({ a() {} }, { seed })
    await sim.run(13)
    expect(await sim.call('a', () => run('/data'))).toEqual(expected)
    await sim.run(97)
  }
})

async function onHost(use) {
  await using sim = hosts({ a() {} })
  await sim.run(13)
  return await sim.call('a', use)
}

it('writeFile closes the file that it opened if the source throws', async () => {
  const [before, code, after] = await onHost(async () => {
    const free = () => {
      const descriptor = fs.openSync('/data/a', 'a')
      fs.closeSync(descriptor)
      return descriptor
    }
    return [free(), await writeFile('/data/a', failing()).catch(codeOf), free()]
  })
  expect([code, after]).toEqual(['the source failed', before])
})

function createTree(parent) {
  const folder = fs.mkdtempSync(join(parent, 'tree-'))
  fs.mkdirSync(join(folder, 'inner'))
  for (const name of ['a', 'inner/b']) fs.writeFileSync(join(folder, name), name)
  return folder
}

it('opendir lists a real folder and one on the disk, in every form', async () => {
  const list = async (folder) => {
    const results = []
    for (const options of [undefined, { recursive: true }]) {
      const found = []
      for await (const entry of await opendir(folder, options)) found.push([entry.name, entry.isFile()])
      results.push(Object.fromEntries(found))
    }
    const dir = await promisify(fs.opendir)(join(folder, 'inner'))
    results.push(dir instanceof fs.Dir, (await promisify(dir.read).call(dir)).name, dir.readSync(), await dir.close())
    results.push(await attempt(() => dir.read()), await attempt(() => dir.closeSync()))
    return [...results, await opendir(join(folder, 'none')).catch(({ code, syscall }) => [code, syscall])]
  }
  const folder = createTree(real)
  const expected = await list(folder)
  expect(await onHost(() => list(folder))).toEqual(expected)
  expect(await onHost(() => list(createTree('/data')))).toEqual(expected)
})

it('statfs and openAsBlob read real files', async () => {
  const folder = createTree(real)
  const read = async () => {
    const blob = await fs.openAsBlob(join(folder, 'inner/b'), { type: 'text/plain' })
    return [
      [await statfs(folder), await promisify(fs.statfs)(folder), fs.statfsSync(folder)].map(({ bsize }) => bsize),
      [blob.type, await blob.text(), await text(blob.stream())],
      await attempt(() => fs.openAsBlob(join(folder, 'none'))),
    ]
  }
  expect(await onHost(read)).toEqual(await read())
})

it.each(['statfs', 'openAsBlob'])('%s is refused by name on the disk', async (name) => {
  await using sim = hosts({ a: () => fs[name]('/data', name === 'statfs' ? () => {} : undefined) })
  await expect(sim.run(13)).rejects.toThrow(`a used fs.${name}`)
})

it.runIf('textStream' in Blob.prototype)('Blob.textStream() decodes across chunks', async () => {
  const parts = ['a', 'é'.repeat(70_000), 'z']
  const read = await onHost(async () => (await Array.fromAsync(new Blob(parts).textStream())).join(''))
  expect(read).toBe(parts.join(''))
})
