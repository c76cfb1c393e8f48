import { expect, it } from 'vitest'
import { output } from '../../../package/packed.ts'
import { answersNode } from '../hosts.ts'
import { deployed, project } from '../projects.ts'

answersNode()

const FILES = {
  'earlier.cjs': `exports.parse = (text) => JSON.parse(text)`,
  'main.mjs': `import { parse } from './earlier.cjs'
    import patch from './patch.cjs'
    if (process.env.PATCH !== 'no') patch()
    const body = '12345678901234567891', used = new Response(body)
    const whole = async (reply) => [reply.status, reply.statusText, [...reply.headers], await reply.text()].join()
    for (const action of [
      () => used.json(),
      () => used.json(),
      () => new Request('http://localhost', { method: 'POST', body }).json(),
      () => parse(body),
      () => JSON.parse(body),
      () => whole(Response.json(1n)),
      () => whole(Response.json(1n, { status: 201, statusText: 'Made', headers: { 'content-type': 'a/b' } })),
      () => Response.json(1n, { status: 204 }),
      () => Response.json(undefined),
    ]) try { console.log(String(await action())) } catch (error) { console.log(error.name) }`,
}

it.each(['Object.assign(JSON, exact)', 'global.JSON = exact', 'JSON = exact'])(
  'After %s, bodies and earlier modules use it as in Node, and the next program does not',
  async (patch) => {
    const folder = project({
      ...FILES,
      'patch.cjs': `const { parse, stringify } = JSON
        const exact = { parse: (text) => (isNaN(text) ? parse(text) : BigInt(text)),
          stringify: (value) => (typeof value === 'bigint' ? String(value) : stringify(value)) }
        module.exports = () => { ${patch} }`,
    })
    await using patched = await deployed(folder, { entry: 'main.mjs' })
    await using plain = await deployed(folder, { entry: 'main.mjs', env: { PATCH: 'no' } })
    expect(patched.process('m0').stdout).toBe(await output(folder, process.execPath, 'main.mjs'))
    expect(patched.process('m0').stdout).toMatch(/^12345678901234567891\n/)
    expect(plain.process('m0').stdout).toMatch(/^12345678901234567000\n/)
  },
)
