/** It has slow responses, and drains without `connection: close`. Health checks must not keep it alive. */
import { setTimeout as sleep } from 'node:timers/promises'
import { serve, shutDown } from './common.mjs'

process.once('SIGTERM', shutDown)
await serve({ answer: () => sleep(4000, 'ok'), closesConnections: false })
