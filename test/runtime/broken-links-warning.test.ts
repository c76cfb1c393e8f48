import { expect, it } from 'vitest'
import { brokenLinksWarning } from '../../src/runtime/broken-links-warning.ts'

const self = { name: 'api-1' }
const peers = [{ name: 'api-2', address: { host: '10.0.0.2', port: 7390 } }]

it("A member's warning about broken links names the member and its counter", () => {
  expect(brokenLinksWarning(self, { peers }, {}).message).toMatch(/^"api-1" has no direct link to "api-2".*stats\(\)/)
})

it("A command's warning names neither, since an operator sees neither", () => {
  const { message } = brokenLinksWarning(self, { peers }, { isCommand: true })
  expect(message).toMatch(/^This machine has no direct link to "api-2"/)
  expect(message).not.toMatch(/api-1|stats\(\)/)
})
