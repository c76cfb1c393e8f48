import fs from 'node:fs'
import { expect, it, vi } from 'vitest'
import { answersNode, hosts } from '../hosts.ts'

answersNode()

const NO_PATHS = [undefined, null, {}, true, 1.5, '/data/a\0', Buffer.from('a\0'), new URL('http://localhost/a')]
const CALLS = [
  ...['unlink', 'mkdir', 'mkdtemp', 'rm', 'stat', 'readdir', 'readFile'].flatMap((name) =>
    NO_PATHS.map((path) => [name, path]),
  ),
  ...['writeFile', 'appendFile', 'open'].flatMap((name) => NO_PATHS.map((path) => [name, path, 'w'])),
  ...['rename', 'copyFile'].flatMap((name) =>
    NO_PATHS.flatMap((path) => [
      [name, '/data/a', path],
      [name, path, '/data/a'],
    ]),
  ),
  ...['close', 'fsync'].flatMap((name) => [undefined, -1, '/data/a'].map((descriptor) => [name, descriptor])),
  ['unlink', 1],
  ['unlink', ''],
  ['writeFile', '', 'text'],
]

const FORMS = {
  synchronous: (name, given) => fs[`${name}Sync`](...given),
  callback: (name, given) => new Promise((_, reject) => fs[name](...given, reject)),
  promise: (name, given) => fs.promises[name]?.(...given),
}

it.each(Object.entries(FORMS))("An invalid path or descriptor gets Node's error in the %s form", async (_, form) => {
  const outcomes = async () => {
    const all = []
    for (const [name, ...given] of CALLS) {
      try {
        await form(name, given)
      } catch ({ code }) {
        all.push([name, given, code])
      }
    }
    return [all, NO_PATHS.map((path) => fs.existsSync(path))]
  }
  // existsSync() warns of such paths.
  const warnings = vi.spyOn(process, 'emitWarning').mockReturnValue()
  const real = await outcomes().finally(() => warnings.mockRestore())
  await using sim = hosts({ a() {} })
  await sim.run(10)
  expect(await sim.call('a', outcomes)).toEqual(real)
})

it('The refusal of a real file names the call and the path', async () => {
  await using sim = hosts({ a: () => fs.unlinkSync('no/such/file') })
  await expect(sim.run(10)).rejects.toThrow('unlink(no/such/file)')
})
