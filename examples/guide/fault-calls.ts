/** Calls each method that runs a simulation or injects a fault. The faults pile up here; a test would pick a few. */
import { Simulation } from 'rollcall/sim'

// #region options
const sim = new Simulation({
  seed: 1, // required
  members: 3, // m0, m1 and m2; or a list of names
  warm: false, // true starts with complete member lists
  options: (name) => ({ name }), // for each Cluster; the first three hosts are the default seeds
  network: { latencyMs: [0.2, 1] }, // for all links
  clocks: () => ({ aheadMs: 0, perMillion: 0, upForMs: 0 }), // each host's offset, drift and uptime
  receiveBufferBytes: 2_097_152,
  silentPorts: false, // with true, closed ports send no ICMP error
  checks: true, // runs the checkers of rollcall's own rules
  output: false, // true prints the lines of programs, with their time and host
})
// #endregion

// #region run
await sim.run(5000) // the first run starts the members
await sim.runUntil(() => sim.converged(), { withinMs: 60_000 }) // the default limit
await sim.settle(sim.cluster('m0').waitFor(3)) // runs until the promise settles
sim.at(sim.now + 1000, () => console.log(sim.running.length, 'of', sim.hosts.length, 'hosts run'))
sim.always('m0 runs', () => sim.running.includes('m0')) // checked after every event
// #endregion
await sim.run(2000)

// #region stalls
sim.pause('m1', 2000) // the process stalls for 2 s
sim.suspend('m1', 2000) // the machine sleeps, and its monotonic clock stops
sim.block('m1', 2000) // sends and receives wait, while timers run
sim.blockService('m1', 2000) // the event loop is blocked, but a protocol thread runs
sim.work('m1', 2000, 100) // the event loop is blocked in slices of 100 ms
sim.busy('m1', 2000, { lateMs: 50 }) // the process is short of CPU, and wakes late
sim.fillDisk('m1', 2000) // writes fail with ENOSPC
sim.slowDisk('m1', 2000, 100) // each sync takes 100 ms longer
// #endregion
await sim.run(5000)

// #region endings
sim.crash('m1') // SIGKILL: the host stays up, and its port is closed
sim.exit('m1') // process.exit(): the member sends an exit notice
sim.vanish('m1') // power loss: the host goes silent, and may lose unsynced writes
sim.leave('m1') // a graceful leave, then exit
sim.signal('m1', 'SIGTERM')
sim.restart('m1', { newAddress: true }) // kills any current process first
sim.add('m3') // during a partition, it joins the hosts that no group names
// #endregion
await sim.run(5000)

// #region slow
sim.slowService('m1', 40_000, 3000) // for 40 s, requests reach m1 3 s late
sim.slowService('m2', 40_000, 3000, { share: 0.2 }) // only a fifth of them
// #endregion

// #region failover
sim.failover('m1', 20_000) // resets its clients' connections, and refuses new ones for 20 s
sim.failover('m2', 0, { silent: true }) // old connections never get a reply again, and new ones work
// #endregion

// #region network
sim.partition(['m0'], ['m1']) // the other hosts are a third side; replaces any earlier partition
sim.cut(['m2'], ['m3']) // one direction only
await sim.run(1000)
sim.heal() // ends all partitions and cuts, or those between the groups that you pass
sim.reset('m0') // its TCP connections break with ECONNRESET
sim.on('packet', ({ to }) => (to === 'm2' ? 'hold' : 'pass')) // or 'drop', or { delayMs }
sim.release() // sends the packets that are held
// #endregion

// #region firewalls
sim.cut(['m0'], ['m1'], { stateful: true }) // like a security group: older connections and replies pass
sim.cut(['m0'], ['m2'], { reject: true }) // connecting fails with ECONNREFUSED, and open connections stall
sim.cut(['m0'], ['m3'], { protocol: 'tcp', both: true }) // only TCP, in both directions
console.log('m0 reaches m1:', sim.reaches('m0', 'm1')) // false: a new flow would not get through
// #endregion

// #region links
sim.network({ latencyMs: [5, 20], loss: 0.01, duplication: 0.01, corruption: 0.001 }) // all links
sim.link('m0', 'm1', { bytesPerSecond: 100_000, queueBytes: 65_536, mtu: 1280 }) // one direction of one link
sim.link('m1', 'm0', { spikes: { chance: 0.01, ms: 500 }, reordering: { chance: 0.1, byMs: 10 } })
sim.uplink('m0', { bytesPerSecond: 500_000 }) // one queue for all that m0 sends
await sim.run(1000)
sim.network({}) // resets only the options of network(); link() and uplink() each need their own {}
// #endregion

// #region topologies
sim.addresses('m1', ['10.0.0.51', 'fd00::51']) // new addresses, as from DHCP
sim.disconnect('m2', 5000) // no network for 5 s
sim.translate('m3', '10.0.0.103', { 7390: 7390 }) // NAT, with a port published as Docker does
sim.forward('10.0.0.200', ['m0', 'm1']) // a floating IP or a load balancer
// #endregion

// #region clocks
sim.setWallClock('m1', Date.UTC(2030, 0, 1))
sim.leapWallClock('m1', -60_000) // steps it back by a minute
sim.driftClock('m1', 500) // both clocks and all timers run 500 ppm fast
// #endregion
await sim.run(1000)
