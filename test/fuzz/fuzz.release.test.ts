import { describe, expect, it, vi } from 'vitest'
import { type Meter, machineMeter } from '../programs/bench/meter.ts'
import { findingText, fuzz } from './fuzz.ts'

vi.setConfig({ testTimeout: 600_000 })

describe('Datagrams of somebody who listens and knows the format', () => {
  it('do members no harm: 100,000 of them', async () => {
    const { tally, finding } = await fuzz({ inputs: 100_000, seed: 1, meter: machineMeter() })
    expect(finding === undefined ? '' : findingText(finding)).toBe('')
    // They are worth something only if many get far.
    expect(tally.accepted).toBeGreaterThan(30_000)
    expect(tally.joins).toBeGreaterThan(2000)
    expect(tally.messages).toBeGreaterThan(100)
    expect(tally.topicMessages).toBeGreaterThan(100)
    expect(tally.slicedMessages).toBeGreaterThan(20)
  })
})

describe('A failure', () => {
  /** Each look at a clock is a millisecond later, and each look at the memory finds so much more. */
  const fakeMeter = (moreBytes: number, lateAt = Infinity): Meter => {
    let [looks, bytes] = [0, 0]
    const look = (): number => ++looks / 1000 + (looks >= lateAt ? 1000 : 0)
    return { ...machineMeter(), heldBytes: () => (bytes += moreBytes), wallSeconds: look, cpuSeconds: look }
  }

  it('is memory that is still held when all is over, and its seed plays it again', async () => {
    const failed = async (): Promise<string> => {
      const { finding } = await fuzz({ inputs: 300, seed: 7, meter: fakeMeter(1e9) })
      return finding === undefined ? '' : findingText(finding)
    }
    const text = await failed()
    expect(text).toMatch(/^datagram 300 of seed 7: 1000000000 bytes are still held when all is over\n(?:[\da-f]{2})+\n.*npm run fuzz -- --seed 7 --inputs 300$/)
    expect(await failed()).toBe(text)
  })

  it('is none where a datagram took long only once, because the machine had other things to do', async () => {
    expect((await fuzz({ inputs: 1000, seed: 7, meter: fakeMeter(0, 600) })).finding).toBeUndefined()
  })
})
