import { describe, expect, it } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { FakeSurroundings } from '../cluster/fakes.ts'

const made = (options) => new Cluster(options, new FakeSurroundings())

const USES = {
  name: (name) => made({ name }),
  cluster: (cluster) => made({ cluster }),
  host: (host) => made({ host }),
  'advertised host': (host) => made({ advertise: { host } }),
  seed: (seeds) => made({ seeds }),
  'SRV seed': (name) => made({ seeds: [`srv:${name}`] }),
  'allowed address': (allow) => made({ allow }),
  option: (name) => made({ [name]: true }),
  'metadata field': (name) => made({ metadata: { [name]: Number.NaN } }),
  topic: (topic) => made({}).topic(topic),
  lease: (name) => made({}).lease(name, { voters: 3 }),
  'presence key': (key) => made({}).presence.set(key, 1),
  recipient: (name) => made({}).ask(name, 1),
}

describe.each(['x', 'é.'])('Ten million characters of %j', (unit) => {
  const text = ''.padEnd(10_000_000, unit)

  it.each(Object.keys(USES))('get a short refusal as a %s', async (use) => {
    const error = await (async () => USES[use](text))().catch((thrown) => thrown)
    expect(error.code).toMatch(/^ROLLCALL_/)
    expect(error.message.length).toBeLessThan(1000)
  })
})
