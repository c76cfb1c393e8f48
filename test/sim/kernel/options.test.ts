/** A URL, a promise or a Map has no fields. Taken for empty options, it would let a test pass without testing. */
import { describe, expect, it } from 'vitest'
import { scenario, step } from '../../../sim/arbitraries.ts'
import { checkProperty, DatagramCodec, drawScenario, failsLike, play, shrink, Simulation } from '../../../sim/index.ts'

const CALM = { seed: 1, members: 1, steps: [] }
const sim = () => new Simulation({ seed: 1, members: 2 })

const ENTRY_POINTS = {
  'checkProperty, second argument': (given) => checkProperty('orders.sim.js', given),
  'checkProperty, invariants': (given) => checkProperty({ invariants: given }),
  'checkProperty, finally': (given) => checkProperty({ finally: given }),
  'checkProperty, backends': (given) => checkProperty({ backends: given }),
  'checkProperty, rollout': (given) => checkProperty({ rollout: given }),
  'play, scenario': (given) => play(given),
  'play, settings': (given) => play({ ...CALM, settings: given }),
  'play, options': (given) => play(CALM, given),
  failsLike: (given) => failsLike({ ok: false, kind: 'safety', message: '', atMs: 0 }, given)(CALM),
  shrink: (given) => shrink(CALM, () => true, given),
  drawScenario: (given) => drawScenario(1, given),
  scenario: (given) => scenario(given),
  step: (given) => step(['m0'], given),
  Simulation: (given) => new Simulation(given),
  'Simulation, network': (given) => new Simulation({ seed: 1, network: given }),
  'sim.network': (given) => sim().network(given),
  'sim.link': (given) => sim().link('m0', 'm1', given),
  'sim.cut': (given) => sim().cut(['m0'], ['m1'], given),
  'sim.runUntil': (given) => sim().runUntil(() => true, given),
  DatagramCodec: (given) => new DatagramCodec(given),
}

const refusal = (type) => ({
  code: 'SIMULATION_OPTIONS',
  message: expect.stringContaining(`an object of type ${type}`),
})

describe.each([
  ['URL', new URL(import.meta.url)],
  ['Promise', Promise.resolve({})],
  ['Map', new Map([['runs', 1]])],
])('A %s', (type, given) => {
  it.each(Object.entries(ENTRY_POINTS))('is refused by %s', async (_, call) => {
    await expect(Promise.resolve().then(() => call(given))).rejects.toMatchObject(refusal(type))
  })
})

it('checkProperty refuses options that were not awaited', async () => {
  await expect(checkProperty(Promise.resolve({}))).rejects.toMatchObject(refusal('Promise'))
})

it('An instance of a class is still taken for options', () => {
  class Constraints {
    membersAtMost = 3
  }
  expect(drawScenario(1, new Constraints())).toEqual(drawScenario(1, { membersAtMost: 3 }))
})

it('checkProperty runs a service that is a method of its options', async () => {
  class Property {
    #message = 'the bug'
    members = 1
    runs = 1
    service() {
      throw new Error(this.#message)
    }
  }
  await expect(checkProperty(new Property())).rejects.toThrow('the bug')
})

it('checkProperty ignores the helpers of a class whose service is a field, and keeps its conditions', async () => {
  class Property {
    runs = 1
    membersAtMost = 2
    service = () => ({})
    get calls() {
      return 0
    }
    get members() {
      return new Map()
    }
    call() {}
    program() {
      return 'a helper'
    }
    options() {
      return { service: this.service }
    }
  }
  class Broken extends Property {
    get invariants() {
      return { 'an inherited invariant': () => false }
    }
  }
  expect(await checkProperty(new Property())).toMatchObject({ runs: 1 })
  await expect(checkProperty(new Broken())).rejects.toThrow('an inherited invariant')
})

it("checkProperty uses a class's getter of faults although its service is a field", async () => {
  class Property {
    runs = 1
    members = 2
    service = () => ({})
    get faults() {
      return ['vanish']
    }
  }
  expect(Object.keys((await checkProperty(new Property())).faults)).toEqual(['vanish'])
})

it('checkProperty uses the options of an Object.create base', async () => {
  const property = Object.assign(Object.create({ members: 1, runs: 2 }), { service: () => ({}) })
  expect(await checkProperty(property)).toMatchObject({ runs: 2 })
})
