import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { Reassembler, Segmenter } from '../../../../src/features/shared/streams/chunks.ts'

const steps = fc.array(
  fc.oneof(
    fc.constantFrom('cut', 'stop', 'resume'),
    fc.record({ lane: fc.constantFrom(undefined, 'urgent', 'stoppable', 'barrier'), length: fc.nat(40) }),
  ),
  { maxLength: 60, size: 'max' },
)

it('Each message arrives whole and once. Only stopped ones are overtaken, except by urgent ones', async () => {
  const property = fc.property(steps, (all) => {
    const [segmenter, reassembler] = [new Segmenter(16), new Reassembler()]
    const [lanes, arrived] = [[], []]
    const cut = () => segmenter.isEmpty || reassembler.add(segmenter.cut().payload, arrived)
    const idsIn = (...wanted) => lanes.flatMap((lane, id) => (wanted.includes(lane) ? [id] : []))
    const arrivedOf = (ids) => arrived.map(({ data }) => data[0]).filter((id) => ids.includes(id))
    for (const step of all) {
      if (step === 'cut') cut()
      else if (typeof step === 'string') segmenter.setStopped(step === 'stop')
      else {
        const data = new Uint8Array(1 + step.length).fill(lanes.push(step.lane) - 1)
        segmenter.push({ channel: 0, lane: step.lane, data })
      }
    }
    segmenter.setStopped(true)
    const begun = arrivedOf(idsIn('stoppable')).length + 1
    while (!segmenter.isEmpty) cut()
    expect(arrivedOf(idsIn('stoppable')).length).toBeLessThanOrEqual(begun)
    for (const ids of [idsIn(undefined), idsIn('urgent')]) expect(arrivedOf(ids)).toEqual(ids)
    segmenter.setStopped(false)
    while (!segmenter.isEmpty) cut()
    expect(arrivedOf(idsIn('stoppable', 'barrier'))).toEqual(idsIn('stoppable', 'barrier'))
    expect(arrived.filter(({ data }) => data.every((byte) => byte === data[0]))).toHaveLength(lanes.length)
  })
  await fc.assert(property)
})

it('Only the segmenter whose backlog has ended last keeps memory for its next', () => {
  const [one, other] = [new Segmenter(1000), new Segmenter(1000)]
  const buffersOf = (segmenter) => {
    const payloads = []
    segmenter.push({ channel: 1, data: new Uint8Array(40_000) })
    while (!segmenter.isEmpty) payloads.push(segmenter.cut().payload)
    for (const payload of payloads) segmenter.release(payload)
    return new Set(payloads.map(({ buffer }) => buffer))
  }
  const first = buffersOf(one)
  expect(buffersOf(one).intersection(first).size).toBe(2)
  buffersOf(other)
  expect(buffersOf(one).intersection(first).size).toBe(0)
})
