/** A new process finds the lock file of the old one, and never becomes ready. */
import { existsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { serve, shutDown } from './common.mjs'

const lock = join(tmpdir(), 'lock')
const isLocked = existsSync(lock)
writeFileSync(lock, '')

process.once('SIGTERM', shutDown)
await serve({ isReady: () => !isLocked })
