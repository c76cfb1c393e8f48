/** Limits the CPU of single members as a container runtime does, with a cgroup each. It needs root. */
import { existsSync, mkdirSync, readdirSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const IS_V2 = existsSync('/sys/fs/cgroup/cgroup.controllers')
const ROOT = IS_V2 ? '/sys/fs/cgroup' : '/sys/fs/cgroup/cpu'
const PREFIX = 'rollcall-fleet-'

export function limitCpu(pid: number, host: number, millicores: number): void {
  const group = join(ROOT, `${PREFIX}${host}`)
  mkdirSync(group, { recursive: true })
  // Microseconds in each period of 100 ms.
  writeFileSync(join(group, IS_V2 ? 'cpu.max' : 'cpu.cfs_quota_us'), `${100 * millicores}`)
  writeFileSync(join(group, 'cgroup.procs'), `${pid}`)
}

/** Call it when the members have exited. */
export function removeCpuLimits(): void {
  for (const name of readdirSync(ROOT)) if (name.startsWith(PREFIX)) rmdirSync(join(ROOT, name))
}
