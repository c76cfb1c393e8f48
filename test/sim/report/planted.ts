/** Runs that fail for a reason in the application. Importers must call `answersNode`. */
import net from 'node:net'
import { Simulation } from '../../../sim/index.ts'
import { reportHtml } from '../../../sim/report/html.ts'

const voters = ['m0', 'm1', 'm2']

/** The holder's write waits behind a partition, and reaches the database after that of the next holder. */
export async function staleWrite({ thread = false } = {}) {
  const written: number[] = []
  const sim = new Simulation({
    seed: 1,
    members: [...voters, 'db'],
    options: () => ({ thread }),
    service: ({ name, cluster }) => {
      if (name === 'db') {
        net
          .createServer((socket) => socket.on('data', (data) => written.push(Number(/\d+/.exec(String(data))))))
          .listen(5432)
        return undefined
      }
      const socket = net.connect(5432, 'db')
      const lease = cluster.lease('billing', { voters })
      const write = () => void socket.write(`INSERT ${lease.token}\n`)
      lease.on('gain', write)
      return { lease, write }
    },
  })
  const holder = () => voters.find((name) => sim.services.get(name)?.lease.token !== undefined)
  await sim.runUntil(() => written.length === 1, { withinMs: 20_000 })
  const first = holder() as string
  sim.partition([first])
  await sim.call(first, (service) => service?.write())
  await sim.runUntil(() => written.length === 2, { withinMs: 20_000 })
  const second = holder() as string
  sim.heal()
  sim.always('writes are in order', () => written.length === 2)
  return { sim, first, second, written, message: await failureOf(sim) }
}

/** The holder is paused for longer than its term. */
export async function pausedHolder() {
  const sim = new Simulation({ seed: 1, service: ({ cluster }) => cluster.lease('billing', { voters }) })
  const holder = () => voters.find((name) => sim.services.get(name)?.token !== undefined)
  await sim.runUntil(() => holder() !== undefined, { withinMs: 20_000 })
  const first = holder() as string
  sim.pause(first, 8000)
  await sim.run(9000)
  sim.always('the holder stays', () => holder() === first)
  return { sim, first, second: holder() as string, message: await failureOf(sim) }
}

/** Both sides of a partition claim one key, and a subscriber misses a message, among many calls and log lines. */
export async function busyPartition() {
  const sim = new Simulation({
    seed: 1,
    warm: true,
    service: ({ cluster, log }) => {
      const topic = cluster.topic('prices')
      topic.subscribe(() => {})
      return { cluster, topic, log }
    },
  })
  let calls = 0
  const work = async (forMs: number) => {
    for (const untilMs = sim.now + forMs; sim.now < untilMs; await sim.run(100)) {
      await sim.call(voters[++calls % 3] as string, ({ cluster, topic, log }) => {
        cluster.presence.set(`session:${calls}`, true)
        void topic.publish(calls)
        log(`served request ${calls}`)
      })
    }
  }
  await sim.run(10)
  await work(2000)
  sim.partition(['m2'])
  for (const name of ['m0', 'm2']) await sim.call(name, ({ cluster }) => cluster.presence.set('user:7', name))
  await work(15_000)
  sim.heal()
  await work(15_000)
  sim.always('one owner', () => sim.cluster('m1').presence.get('user:7').length === 1)
  return { sim, message: await failureOf(sim) }
}

export function failureOf(sim: Pick<Simulation, 'run'>): Promise<string> {
  return sim.run(30_000).then(
    () => 'passed',
    (error: Error) => error.message,
  )
}

/** m1 leaves while it handles a message for three seconds. */
export async function drainingRun() {
  let finish
  const handled = new Promise((resolve) => (finish = resolve))
  const sim = new Simulation({
    seed: 1,
    members: 5,
    warm: true,
    service: ({ cluster }) => void cluster.on('message', () => handled),
  })
  await sim.run(1370)
  sim.cluster('m0').send('m1', 'work')
  await sim.run(100)
  sim.leave('m1')
  await sim.run(3000)
  finish()
  await sim.run(5000)
  return sim
}

/** One member leaves and returns, and another leaves while only m5 joins two sides. */
export async function deployment(sim = new Simulation({ seed: 73, members: 6 })) {
  sim.at(10_000, () => sim.leave('m1'))
  sim.at(22_000, () => sim.restart('m1'))
  sim.at(30_000, () => sim.partition(['m0', 'm2'], { shared: ['m5'] }))
  sim.at(60_000, () => sim.leave('m2'))
  sim.at(75_000, () => sim.heal())
  await sim.run(95_000)
  return sim
}

/** Faults for m1, which m2 to m5 have removed by then. */
export const LATE_FAULTS = {
  left: (sim) => sim.leave('m1'),
  paused: (sim) => sim.pause('m1', 700),
  crashed: (sim) => sim.crash('m1'),
  vanished: (sim) => sim.vanish('m1'),
  restarted: (sim) => sim.restart('m1'),
  'disk full': (sim) => sim.fillDisk('m1', 700),
}

/** The fault comes at 25 s, during a partition of `side`. */
export async function faultAfterRemoval(side, fault) {
  const sim = new Simulation({ seed: 1, members: 6, warm: true })
  sim.at(10_000, () => sim.partition(side))
  sim.at(25_000, () => fault(sim))
  sim.at(35_000, () => sim.heal())
  await sim.run(45_000)
  return sim
}

/** The holder of a lease crashes, and so does its successor. */
export async function vacantLease() {
  const sim = new Simulation({ seed: 1, service: ({ cluster }) => cluster.lease('billing', { voters }) })
  const holder = () => sim.running.find((name) => sim.services.get(name)?.token !== undefined)
  await sim.runUntil(holder)
  const [first, firstMs] = [holder(), sim.now]
  await sim.run(1370)
  const lostMs = sim.now
  sim.crash(first)
  await sim.runUntil(holder)
  const [second, gainedMs] = [holder(), sim.now]
  await sim.run(1370)
  sim.crash(second)
  await sim.run(2000)
  return { sim, first, second, firstMs, lostMs, gainedMs }
}

/** The lines under "Detection and recovery", without their markup. */
export function findingsOf(sim) {
  const lines = reportHtml(sim.history).matchAll(/<time>.*?<\/span>/g)
  return Array.from(lines, ([html]) => html.replaceAll(/<.*?>/g, '').replaceAll('\u00a0', ' '))
}
