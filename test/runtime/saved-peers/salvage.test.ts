import { expect, it } from 'vitest'
import { formatPeers, parsePeers } from '../../../src/runtime/saved-peers/format.ts'

const CLUSTER = 'shop "#1" // {eu}'
const PEERS = ['10.0.0.1', 'fd00::2', '10.0.0.3'].map((host) => ({
  address: { host, port: 7390 },
  seenAtMs: 1798221600000,
}))
const WHOLE = formatPeers(CLUSTER, PEERS).trim()

it.each([
  ['as written', WHOLE],
  ['on one line', JSON.stringify(JSON.parse(WHOLE))],
])('keeps exactly the whole entries of a file %s, wherever it is cut', (_, text) => {
  for (let length = 1; length < text.length; length++) {
    const rest = text.slice(0, length)
    const peers = PEERS.slice(0, rest.match(/\d\s*}/g)?.length ?? 0)
    for (const padding of ['', '\0'.repeat(9)])
      expect(parsePeers(CLUSTER, rest + padding), rest).toEqual({ peers, problem: 'is damaged' })
  }
})

it.each([
  ['a trailing comma', WHOLE.replace('}\n  ]', '},\n  ]')],
  ['no commas', WHOLE.replaceAll(',', '')],
  ['a missing brace', WHOLE.replace('},', ',')],
  ['comments', `# it's ours\n${WHOLE.replace('[', '[ // "cluster": "other"\n/* } */')}`],
  ['an entry in a comment', WHOLE.replace('[', '[\n// { "address": "10.0.0.9:1", "seenAtMs": 1 },')],
  ['an unterminated string', WHOLE.replace('[', '[{ "address": "10.0.0.9:1\n},')],
  ['JavaScript syntax', WHOLE.replaceAll(/"address": "(.*)"/g, "address: '$1'")],
  ['no format', WHOLE.replace('"format": 1,', '')],
  ['text after its end', `${WHOLE}\n:wq`],
])('keeps the entries of a file with %s', (_, text) => {
  expect(parsePeers(CLUSTER, text)).toEqual({ peers: PEERS, problem: 'is damaged' })
})
