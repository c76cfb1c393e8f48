/** Milliseconds by the monotonic clock of the machine, which is the same in all its processes. */
export function machineMs(): number {
  return Number(process.hrtime.bigint()) / 1e6
}
