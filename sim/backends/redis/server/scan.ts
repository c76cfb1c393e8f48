/**
 * The package's cursor is an index, so a deletion makes a scan skip elements. Here a page is a range of hashes, like the buckets of
 * Redis's table. So a scan returns every element that exists throughout it, and a client that ignores the cursor still misses some.
 */
import { hashText } from '../../../../src/protocol/tools/hash.ts'
import { core, type Database, type Definition, type Executor, type Value } from './core.ts'

const HASHES = 0x1_0000_0000
const DEFAULT_COUNT = 10

interface ScanArgs {
  readonly key?: Buffer
  readonly cursor: bigint
  readonly count?: number
  readonly noValues?: boolean
}

/** Redis returns a collection of up to `compactSize` elements in one page. */
const SCANS = [
  { name: 'scan', hasValues: false, compactSize: 0 },
  { name: 'sscan', hasValues: false, compactSize: 128 },
  { name: 'hscan', hasValues: true, compactSize: 512 },
  { name: 'zscan', hasValues: true, compactSize: 128 },
] as const

export function useStableCursors(executor: Executor): void {
  for (const { name, hasValues, compactSize } of SCANS) {
    const definition = executor.getCommandDefinition(name) as Definition<ScanArgs>
    const execute = definition.execute.bind(definition)
    definition.execute = (args, context) => {
      const whole = execute({ ...args, cursor: 0n, count: Infinity }, context)
      const size = sizeOf(context.db, args.key)
      if (size <= compactSize && args.cursor === 0n) return whole

      const from = Number(args.cursor)
      const to = from + Math.ceil((HASHES * (args.count ?? DEFAULT_COUNT)) / size)
      const stride = hasValues && args.noValues !== true ? 2 : 1
      const items = (whole.value?.items?.[1]?.items ?? []).filter((_, index, all) => {
        const hash = hashOf(all[index - (index % stride)] as Value)
        return hash >= from && hash < to
      })
      const cursor = { kind: 'bulk-string', value: Buffer.from(String(to < HASHES ? to : 0)) }
      return new core.RedisResult({ kind: 'array', items: [cursor, { kind: 'array', items }] })
    }
  }
}

function sizeOf({ keyspace: { entries } }: Database, key: Buffer | undefined): number {
  if (key === undefined) return entries.size
  const value = entries.get(key.toString('hex'))?.value
  return (value?.members ?? value?.fields)?.size ?? 0
}

function hashOf({ value }: Value): number {
  return hashText((value as Buffer).toString('latin1'))
}
