// The entry of a service whose source stays as it is: starts a member, and then the file that MAIN names.
import { Cluster } from 'rollcall'

await new Cluster({ seeds: process.env.ROLLCALL_SEEDS }).start()
await import(process.env.MAIN)
