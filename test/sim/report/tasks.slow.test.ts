import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { TaskRecord } from '../../../sim/kernel/task-record.ts'
import { reportHtml, reportSvg } from '../../../sim/report/html.ts'
import { pictureOf } from '../../../sim/report/picture.ts'
import { tasksHtml } from '../../../sim/report/tasks/html.ts'
import { tasksPictureOf } from '../../../sim/report/tasks/picture.ts'
import { createTasks } from '../../../src/features/tasks/index.ts'
import { answersNode } from '../node/hosts.ts'
import { findingsOf } from './planted.ts'
import { crashAndPartition, expectTrueOfTasks, tenants } from './task-runs.ts'

answersNode()

const plain = (html) => html.replaceAll('&#34;', '"').replaceAll('\u00a0', ' ')
const idle = (_key, { signal }) => once(signal, 'abort')

describe('A report of tasks', () => {
  it('states each time in which keys ran twice or nowhere, and the long ones among its findings', async () => {
    await using run = await crashAndPartition()
    const section = /<details class="log" id="tasks".*?<\/details>/s.exec(reportHtml(run.sim.history))[0]
    const sentences = Array.from(section.matchAll(/<p data-ms="(.*?)">(.*?)<\/p>/g), ([, ms, text]) => [
      Number(ms),
      plain(text),
    ])
    expectTrueOfTasks(sentences, run, run.sim.now, [5000, 20_000])
    expect(findingsOf(run.sim).map(plain)).toEqual(
      expect.arrayContaining([
        expect.stringMatching(
          /^5\.000 s 3 keys of .* ran nowhere .* \(its process crashed\) .* 5\.000 s: m1 crashed\.$/,
        ),
        expect.stringMatching(/ 12 keys of the tasks "relay" ran twice .* at 20\.000 s: split m3 \| m0 to m2\.$/),
      ]),
    )
    expect(reportSvg(run.sim.history)).toMatch(
      /Tasks &#34;relay&#34;.*>12<.*>twice<.*lapse twice.*>nowhere<.*lapse nowhere/s,
    )
  })

  it('says why each run ended', async () => {
    const task = async (key, context) => {
      if (key === 'throws') await sleep(4000).then(() => JSON.parse('{'))
      if (key === 'ends') return sleep(4000, undefined, context)
      await idle(key, context)
      if (key === 'ignores') await sleep(60_000)
      if (key === 'dropped') await sleep(300).then(() => Promise.reject(new Error('no flush')))
    }
    const service = ({ cluster }) => createTasks(cluster, 'relay', task)
    await using sim = new Simulation({ seed: 1, members: 1, service })
    await sim.run(10)
    await sim.call('m0', (tasks) => tasks.set(['dropped', 'ends', 'ignores', 'leaves', 'throws']))
    await sim.run(5000)
    await sim.call('m0', (tasks) => tasks.set(['ignores', 'leaves']))
    await sim.run(1000)
    sim.leave('m0')
    await sim.run(1000)
    sim.crash('m0')
    const { keys } = pictureOf(sim.history).tasks.names[0]
    expect(Object.fromEntries(keys.map(({ key, runs }) => [key, runs[0].ending]))).toEqual({
      dropped: 'dropped by its host; it threw while it stopped: no flush; it took 300 ms to stop',
      ends: 'failed, since it ended by itself',
      ignores: 'leaving, by a leave or close(); its process crashed before it had stopped',
      leaves: 'leaving, by a leave or close()',
      throws: expect.stringMatching(/^failed: .*JSON/),
    })
  })

  it('stays small with thousands of keys, and says what it has left out', { timeout: 120_000 }, async () => {
    await using run = await crashAndPartition(tenants(4000).map((key) => `https://example.test/${key}`))
    const html = reportHtml(run.sim.history)
    expect(html.length).toBeLessThan(300_000)
    expect(plain(html)).toMatch(/"relay" had 4000 keys .* Left out: the runs of 3000 keys/)
    const [{ periods, keys }] = pictureOf(run.sim.history).tasks.names
    expect(keys.map(({ key }) => key)).toEqual(expect.arrayContaining(periods.flatMap((period) => period.keys)))
  })

  it('bounds its names, hosts, periods, counts and runs', { timeout: 120_000 }, () => {
    const record = new TaskRecord()
    const hosts = Array.from({ length: 70 }, (_, number) => ({ name: `m${number}`, number }))
    const members = hosts.map((host) => ({ host, tag: 'default' }))
    for (const member of members) record.set(member, 'busy', { keys: ['a'], minHosts: 1 }, 0)
    for (const name of tenants(120)) record.set(members[0], name, { keys: ['a'], minHosts: 1 }, 250_500_000)
    for (let turn = 0; turn < 260_000; turn++)
      record.end(record.start(members[turn % 2], 'busy', 'a', 1000 * turn), 1000 * turn + 300)
    const tasks = tasksPictureOf(record, 260_000_000)
    expect(JSON.stringify(tasks).length).toBeLessThan(300_000)
    const text = plain(tasksHtml({ tasks, hosts, bands: [] }))
    expect(text).toMatch(/Left out: 249700 shorter periods; the rows of 6 hosts; all but one count of each host in/)
    expect(text).toMatch(/Left out: 21 more names.*this report of tasks ends at 250000\.000 s/)
    expect(tasks.names[0].keys[0]).toMatchObject({ omittedRuns: 249_900 })
  })

  it('is absent without keys', async () => {
    await using sim = new Simulation({ seed: 1, service: ({ cluster }) => createTasks(cluster, 'relay', idle) })
    await sim.run(1000)
    expect(reportHtml(sim.history)).not.toMatch(/id="(?:tasks|picker)"/)
  })
})
