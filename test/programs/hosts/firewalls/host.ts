/** A real member with the service: `node host.js OPTIONS`. It answers each command with a report. */
import { Cluster } from '../../../../src/index.ts'
import { serve } from './service.ts'

const cluster = new Cluster(JSON.parse(process.argv[2] ?? ''))
const service = serve(cluster)

process.on('disconnect', () => process.exit())
process.on('message', (command: string) => process.send?.(service(JSON.parse(command))))
await cluster.start()
