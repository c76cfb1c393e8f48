/** The rows of the tables: what is measured, and against what. */
import { ROOT } from '../../../repository.ts'
import { startBrokers } from './brokers.ts'
import type { BusOptions, TopicOptions } from './bus.ts'

export interface System {
  readonly title: string
  readonly options: BusOptions
  /** Figures are also given as multiples of this system's. */
  readonly baseline?: System | undefined
}

export interface Path {
  readonly name: string
  readonly title: string
  readonly mtu?: number
}

export const PATHS: readonly Path[] = [
  { name: '1500', title: '1,500-byte path', mtu: 1500 },
  { name: 'machine', title: 'same machine' },
]

interface Build extends Partial<Pick<TopicOptions, 'root' | 'thread'>> {
  readonly title: string
}

function rollcall({ title, ...build }: Build, path: Path, baseline?: System): System {
  return {
    title: `${title}, ${path.title}`,
    options: { kind: 'rollcall', root: ROOT, mtu: path.mtu, ...build },
    baseline,
  }
}

export async function besideBrokers(paths: readonly Path[]): Promise<readonly System[]> {
  const { redis, nats } = await startBrokers()
  return [
    redis,
    { ...nats, baseline: redis },
    ...paths.map((path) => rollcall({ title: 'rollcall' }, path, redis)),
    { title: 'Bare datagrams, 1,500-byte path', options: { kind: 'datagrams' }, baseline: redis },
  ]
}

/** A build on each path, after the build that it is compared with. */
export function builds(paths: readonly Path[], build: Build, other?: Build): readonly System[] {
  return paths.flatMap((path) => {
    if (other === undefined) return [rollcall(build, path)]
    const baseline = rollcall(other, path)
    return [baseline, rollcall(build, path, baseline)]
  })
}
