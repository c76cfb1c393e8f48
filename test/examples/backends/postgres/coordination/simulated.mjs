// Prints the verdict of each scene on three simulated hosts.
import 'rollcall/sim/node'
import { Simulation } from 'rollcall/sim'
import { postgres } from 'rollcall/sim/backends'
import scenes from './scenes.mjs'
import { HOSTS, verdictOf } from './verdict.mjs'

const backends = { db: await postgres() }
const verdicts = {}
for (const [seed, [title, APP, MODE, scene]] of scenes.entries()) {
  const env = { APP, MODE, DATABASE_URL: 'postgres://postgres@db/postgres' }
  const program = (NAME) => ({ entry: new URL('./host.mjs', import.meta.url), env: { ...env, NAME } })
  const sim = new Simulation({ seed, members: HOSTS.length, program, backends })
  await sim.run(2000)
  verdicts[title] = await verdictOf(scene, {
    async perform(hosts, name, args) {
      const outcomes = []
      for (const host of hosts) await sim.call(host, ({ perform }) => outcomes.push(perform(name, args)))
      return sim.settle(Promise.all(outcomes), { withinMs: 30_000 })
    },
    sleep: (ms) => sim.run(ms),
    crash: (host) => sim.crash(host),
    cut: (host) => sim.partition([host]),
    heal: () => sim.heal(),
    async restartDatabase() {
      sim.crash('db')
      await sim.run(500)
      sim.restart('db')
      await sim.run(500)
    },
  })
  await sim[Symbol.asyncDispose]()
}
console.log(JSON.stringify(verdicts))
