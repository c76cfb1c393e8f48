import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { DROPPED } from '../../src/runtime/traffic.ts'
import { isForeign } from '../../src/runtime/warnings.ts'
import { Cluster, prometheusText } from '../../src/index.ts'
import { freePort, Terminal } from '../readme/programs.ts'
import { ROOT } from '../repository.ts'

it('Workers of one machine see each other, and one that is killed comes back', { timeout: 240_000 }, async () => {
  await using workers = new Terminal(join(ROOT, 'dist/examples/workers.js'), [], { UDP_PORT: `${await freePort(3)}` })
  for (const worker of [0, 1, 2]) await workers.hasPrinted(`worker-${worker} sees all`)
  const pid = Number(/worker-1 is process (\d+)/.exec(workers.output)?.[1])
  process.kill(pid, 'SIGKILL')
  await workers.hasPrinted(/worker-1 sees all[^]*worker-1 sees all/)
})

describe('Alerts', () => {
  const metrics = prometheusText(new Cluster().stats())
  const alerts = readFileSync(join(ROOT, 'examples/alerts.yml'), 'utf8')

  it('are about metrics that there are, and about parts of them that there are', () => {
    const named = [...alerts.matchAll(/\b(rollcall_\w+)(?:\{(\w+)=~?"([^"]+)"\})?/g)]
    expect(named.length).toBeGreaterThan(5)
    const samples = named.flatMap(([, name, label, values]) => (label === undefined ? [`# TYPE ${name} `] : (values ?? '').split('|').map((value) => `${name}{${label}="${value}"}`)))
    expect(samples.filter((sample) => !metrics.includes(sample))).toEqual([])
  })

  it('cover each reason for which a member drops what others of its service send', () => {
    const reasons = /dropped_packets_total\{reason=~"([^"]+)"/.exec(alerts)?.[1]?.split('|')
    expect(reasons?.sort()).toEqual(DROPPED.filter((reason) => reason === 'address' || (reason !== 'stray' && isForeign(reason))).sort())
  })
})
