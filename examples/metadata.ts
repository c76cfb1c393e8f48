/** Typed and validated metadata: `node dist/examples/metadata.js NAME [SEED...]`. */
import { Cluster } from 'rollcall'

interface Status {
  readonly status: string
}

/** Metadata of other members is untrusted: what is not as expected is refused here, and that member stays hidden. */
function readStatus(raw: unknown): Status {
  if (typeof raw === 'object' && raw !== null && 'status' in raw && typeof raw.status === 'string')
    return { status: raw.status }
  throw new TypeError('metadata without a status')
}

const [name, ...seeds] = process.argv.slice(2)
const cluster = new Cluster<Status>({
  cluster: process.env['ROLLCALL_CLUSTER'],
  name,
  seeds,
  host: '127.0.0.1',
  port: 0,
  metadata: { status: 'ready' },
  readMetadata: readStatus,
})

cluster.on('join', (member) => console.log(member.name, 'is', member.metadata.status))
cluster.on('warning', (warning) => console.warn(warning.message))
await cluster.start()
console.log('listening on', cluster.self.address)
