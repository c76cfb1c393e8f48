/** Releases of the adapter must agree on these names and bytes, which the manual specifies. */
import { expect, it } from 'vitest'
import { Bus } from '../../../src/features/socket-io/bus.ts'
import { MessageType } from '../../../src/features/socket-io/contract.ts'
import { decode, encode } from '../../../src/features/socket-io/values.ts'
import { read } from '../../repository.ts'

const page = read('src/features/socket-io/README.md')

it('numbers the message types as the page does', () => {
  const rows = [...page.matchAll(/^\| (\d+) \| `([A-Z_]+)`/gm)].map(([, type, name]) => [name, Number(type)])
  expect(Object.fromEntries(rows)).toEqual({ REPEAT: 0, ...MessageType })
})

it('names its topics and cuts messages into parts as the page does', () => {
  const published = []
  const topic = (name) => ({
    name,
    publish: async ([index, count, bytes]) => void published.push([name, index, count, bytes.length]),
  })
  const bus = Bus.of({ topic, closedUnobserved: new Promise(() => {}) }, 'socket.io')
  const outcome = { reject: expect.unreachable }
  bus.publish(Buffer.alloc(512 * 1024 + 1), 'events', outcome)
  bus.publish(Buffer.alloc(1), 'heartbeats', outcome)
  bus.publish(Buffer.alloc(1), { member: 'a' }, outcome)
  expect(published).toEqual([
    ['socket.io', 0, 2, 512 * 1024],
    ['socket.io', 1, 2, 1],
    [/the heartbeats are on `(.*)`/.exec(page)[1], 0, 1, 1],
    ['adapter:569a872f4398be0d476e42c0', 0, 1, 1],
  ])
})

it('encodes the values that JSON lacks as the page does', () => {
  const values = [Buffer.of(1, 2), Buffer.of(3), new Date(7), -Infinity, 5n, '\x7f', undefined]
  const text = '["\x7fb0,2","\x7fb2,3","\x7fd7","\x7ff-Infinity","\x7fn5","\x7fs\x7f","\x7fu"]'
  const bytes = Buffer.concat([Buffer.of(0, 0, 0, text.length), Buffer.from(text), Buffer.of(1, 2, 3)])
  expect(encode(values)).toEqual(bytes)
  expect(decode(bytes)).toEqual(values)
})
