import http from 'node:http'
import { afterEach, expect, it } from 'vitest'
import { answersNode } from '../hosts.ts'
import { temporaryProject } from '../projects.ts'
import { collectWarnings } from '../warnings.ts'

answersNode()
const warnings = collectWarnings()
const { save, simulate, evaluate } = temporaryProject()

const { prototype } = http.ServerResponse
const original = Reflect.get(prototype, 'writeHead')
afterEach(() => void Object.assign(prototype, { writeHead: original }))

save(
  'node_modules/tracer/index.js',
  `const { prototype } = require('http').ServerResponse, { writeHead } = prototype
  exports.wrap = () => Object.defineProperty(prototype, 'writeHead', { value(...given) { return writeHead.apply(this, given) } })
  exports.proxy = () => (prototype.writeHead = new Proxy(writeHead, {}))`,
)

it('A tracer that patches a class as its program loads causes one warning, before the run ends', async () => {
  await using sim = simulate("require('tracer').wrap()", 2)
  await sim.runUntil(() => warnings.length > 0)
  await sim.run(100)
  expect(warnings).toEqual([
    expect.stringContaining('The package tracer replaced http.ServerResponse.prototype.writeHead'),
  ])
})

it.each(['wrap', 'proxy'])('So does one that patches it later (%s)', async (how) => {
  await evaluate(`require('tracer').${how}()`)
  expect(warnings).toEqual([expect.stringContaining('replaced http.ServerResponse.prototype.writeHead')])
})

it("The test's own patch causes none, nor does a patch that stays in its process", async () => {
  Object.assign(prototype, { writeHead: () => 'patched by the test' })
  await evaluate("require('http').request = () => {}")
  expect(warnings).toEqual([])
})
