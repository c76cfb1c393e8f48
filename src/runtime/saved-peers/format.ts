/** The format of `seedsFile`. Later releases must read format 1; test/compatibility holds a sample. */
import { isObject, printed } from '../../input/checks.ts'
import { type Address, addressText } from '../../protocol/types.ts'
import { parseBlock } from '../allow-list.ts'
import { parseSeed } from '../seeds.ts'

const TYPE = 'rollcall-peers'
const FORMAT = 1

export const SAVED_PEERS_LIMIT = 32

/** Far more than {@link SAVED_PEERS_LIMIT} entries take. */
export const FILE_BYTES_LIMIT = 65_536

export interface SavedPeer {
  readonly address: Address
  /** Wall clock time at which a listed member last had this address. */
  readonly seenAtMs: number
}

export interface FileContents {
  readonly peers: readonly SavedPeer[]
  /** Completes "the file …". */
  readonly problem?: string
  /** It is not recognisably this cluster's, so it must not be overwritten. */
  readonly isForeign?: true
}

export function formatPeers(cluster: string, peers: readonly SavedPeer[]): string {
  const entries = peers.map(({ address, seenAtMs }) => ({ address: addressText(address), seenAtMs }))
  return `${JSON.stringify({ type: TYPE, format: FORMAT, cluster, peers: entries }, undefined, 2)}\n`
}

/** Never throws. An empty file, as from `touch`, has no peers and no problem. */
export function parsePeers(cluster: string, contents: string): FileContents {
  // This also removes a byte order mark.
  const text = contents.trim()
  if (text === '') return { peers: [] }
  const json = parseJson(text)
  if (json === undefined && beginsWithHeaderOf(cluster, text)) return { peers: [], problem: 'is damaged' }
  if (json === undefined) return foreign('is not a file of saved peers of this cluster')
  if (!isObject(json) || json['type'] !== TYPE) return foreign('is not a file of saved peers')
  const { format, cluster: owner, peers: entries } = json
  if (typeof format === 'number' && format > FORMAT) return foreign(`has format ${format}, which needs a later release`)
  if (typeof owner === 'string' && owner !== cluster) return foreign('belongs to a cluster with another name')
  if (!Array.isArray(entries)) return { peers: [], problem: 'is damaged' }
  const valid = entries.flatMap((entry: unknown) => peerOf(entry) ?? [])
  const peers = valid.slice(0, SAVED_PEERS_LIMIT)
  if (format !== FORMAT || owner !== cluster) return { peers, problem: 'is damaged' }
  if (valid.length === entries.length) return { peers }
  const damaged: unknown = entries.find((entry) => peerOf(entry) === undefined)
  return { peers, problem: `has damaged entries, such as ${printed(damaged)}` }
}

function foreign(problem: string): FileContents {
  return { peers: [], problem, isForeign: true }
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/** Also true if truncation or zero-filled blocks have left only a part of that header. */
function beginsWithHeaderOf(cluster: string, text: string): boolean {
  const compact = (json: string): string => json.replaceAll(/[\s\0]/g, '')
  const header = compact(JSON.stringify({ type: TYPE, format: FORMAT, cluster }).slice(0, -1))
  return header.startsWith(compact(text).slice(0, header.length))
}

function peerOf(entry: unknown): SavedPeer | undefined {
  if (!isObject(entry)) return undefined
  const { address, seenAtMs } = entry
  const seed = typeof address === 'string' ? parseSeed(address) : undefined
  if (seed === undefined || parseBlock(seed.host) === undefined || !Number.isFinite(seenAtMs)) return undefined
  return { address: { host: seed.host, port: seed.port }, seenAtMs: seenAtMs as number }
}
