import { mkdtempSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ImageCache } from '../../../../sim/backends/postgres/cache.ts'

function setUp() {
  const root = mkdtempSync(join(tmpdir(), 'rollcall-images-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const [nodeModules, temporary] = [join(root, 'node_modules'), join(root, 'temporary')]
  return {
    nodeModules,
    temporary,
    cache: new ImageCache(nodeModules, temporary),
    create: vi.fn(async () => Buffer.from('image')),
  }
}

it('creates an image once for each key', async () => {
  const { cache, create } = setUp()
  const path = await cache.get(['a', 'b'], create)
  expect(await cache.get(['a', 'b'], create)).toBe(path)
  expect(await cache.get(['a,b'], create)).not.toBe(path)
  expect(create).toHaveBeenCalledTimes(2)
})

it('replaces an empty, truncated or changed file', async () => {
  const { cache, create } = setUp()
  const path = await cache.get([], create)
  const whole = readFileSync(path)
  for (const damaged of ['', whole.subarray(0, -1), Buffer.from(whole).fill(0, 2, 3)]) {
    writeFileSync(path, damaged)
    expect(readFileSync(await cache.get([], create))).toEqual(whole)
  }
})

it('leaves one file after parallel calls', async () => {
  const { cache, create } = setUp()
  const [path] = await Promise.all([cache.get([], create), cache.get([], create)])
  expect(readdirSync(dirname(path))).toHaveLength(1)
})

it('uses the temporary directory if the project is not writable, and otherwise names a remedy', async () => {
  const { cache, create, nodeModules, temporary } = setUp()
  // Unlike a mode, a file in the way also stops root.
  writeFileSync(nodeModules, '')
  await cache.get([], create)
  expect(await cache.get([], create)).toContain(temporary)
  expect(create).toHaveBeenCalledOnce()
  await expect(new ImageCache(nodeModules, nodeModules).get([], create)).rejects.toThrow('Set TMPDIR')
})

it('keeps eight files, and any that were used in the last day', async () => {
  const { cache } = setUp()
  const paths = await Promise.all(Array.from({ length: 11 }, (_, byte) => cache.add(Buffer.of(byte))))
  expect(readdirSync(dirname(paths[0]))).toHaveLength(11)
  for (const [index, path] of paths.entries()) utimesSync(path, index, index)
  await cache.add(Buffer.of(0))
  await cache.add(Buffer.of(99))
  expect(readdirSync(dirname(paths[0]))).toHaveLength(8)
  expect(readFileSync(paths[0])[0]).toBe(0)
})
