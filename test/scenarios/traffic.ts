/** Measures the traffic of a simulation. */

/** The packets that are sent from now on. */
export function recordPackets(sim) {
  const packets = []
  sim.on('packet', ({ from, to, kind }) => void packets.push({ from, to, kind, atMs: sim.now }))
  return packets
}

/** Runs for so long, and returns the packets per member and second. */
export async function packetRate(sim, forMs) {
  const before = sim.stats().network.sent
  await sim.run(forMs)
  return (sim.stats().network.sent - before) / sim.running.length / (forMs / 1000)
}
