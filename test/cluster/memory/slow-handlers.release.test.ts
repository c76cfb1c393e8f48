/** Async handlers in real processes, whose database hangs or is slow. Every tenth call returns early. */
import { expect, it } from 'vitest'
import { IS_FULL } from '../../full.ts'
import { play } from './play.ts'

async function load(store, loader) {
  const { address } = await play('store', { ...store, how: loader.how })
  return play('loader', { ...loader, seeds: [address] })
}

it.for([
  ['publish', 10_000],
  ['publish', 10],
  ['send', 10_000],
  ['send', 10],
  ['broadcast', 800],
])(
  'A heap of 128 MiB survives a hung database under %s() of %i bytes, and recovers',
  async ([how, bytes], { annotate }) => {
    const { posted, during, begunAfterwards } = await load(
      { heapMiB: 128, database: 'hung' },
      { how, bytes, fromStall: true, seconds: IS_FULL ? 120 : 2 },
    )
    await annotate(`${during.begun} of ${posted} began; ${during.peakMiB} MiB`)
    expect(during.begun).toBeLessThan(posted)
    expect(begunAfterwards).toBeGreaterThanOrEqual(100)
  },
)

it('A debouncer in a heap of 128 MiB does not stop a publisher of 10 MB a second', async ({ annotate }) => {
  const loader = { how: 'publish', bytes: 10_000, seconds: IS_FULL ? 120 : 20, perSecond: 1000 }
  const { posted, longestWaitMs } = await load({ heapMiB: 128, database: 'debounced' }, loader)
  await annotate(`${posted} messages; the longest wait took ${Math.round(longestWaitMs)} ms`)
  // A stop would last for the debouncer's two seconds.
  expect(longestWaitMs).toBeLessThan(1000)
})

it('A slow subscriber in a heap of 4 GiB slows its publisher before its calls hold 256 MiB', async ({ annotate }) => {
  const { posted, during } = await load(
    { heapMiB: 4096, database: 'slow' },
    { how: 'publish', bytes: 20_000, seconds: 15 },
  )
  const heldMiB = Math.round((during.mostPending * 20_000) / 2 ** 20)
  await annotate(`${heldMiB} MiB`)
  expect(heldMiB).toBeLessThan(256)
  expect([posted - during.begun < 1000, during.overflows]).toEqual([true, []])
})
