// The entry of a service whose source stays as it is: starts a member, and then the file that MAIN names.
import { readFileSync, rmSync } from 'node:fs'
import { Cluster } from 'rollcall'

const { MAIN, ROLLCALL_SEEDS, UNSYNCED_JSON } = process.env

// Some services overwrite their state unsafely, and fail once a crash has damaged it. An operator would remove the file.
if (UNSYNCED_JSON !== undefined) {
  try {
    JSON.parse(readFileSync(UNSYNCED_JSON, 'utf8'))
  } catch {
    rmSync(UNSYNCED_JSON, { force: true })
  }
}

await new Cluster({ seeds: ROLLCALL_SEEDS }).start()
await import(MAIN)
