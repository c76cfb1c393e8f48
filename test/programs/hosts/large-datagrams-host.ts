/** A process of `large-datagrams.ts`: `node large-datagrams-host.js HOST PORT SEED KEY [MTU]`. It answers each command with a report. */
import { Cluster } from '../../../src/index.ts'

const [host, port, seeds, keys, mtu] = process.argv.slice(2)
const cluster = new Cluster({ host, port, seeds, keys, mtu })
const topic = cluster.topic('numbers')
const report = { sent: 0, received: 0, problems: [], warnings: [] }
let publishing = Promise.resolve()
let isStopped = false

topic.subscribe(([number]) => {
  if (number !== report.received + 1) report.problems.push(`${number} came after ${report.received}`)
  report.received = number
})
topic.on('gap', () => report.problems.push('a gap'))
cluster.on('suspect', () => report.problems.push('a suspicion'))
cluster.on('warning', ({ message }) => report.warnings.push(message))

async function publish() {
  const text = 'x'.repeat(5000)
  // oxlint-disable-next-line no-unmodified-loop-condition -- a command sets it
  while (!isStopped) await topic.publish([++report.sent, text])
}

const COMMANDS = {
  start: () => cluster.start().then(() => cluster.waitFor((members) => members.length === 2)),
  publish: () => void (publishing = publish()),
  stop: () => ((isStopped = true), publishing),
  report: () => undefined,
}

process.on('message', async (command) => {
  await COMMANDS[command]()
  const { bytes, packets } = cluster.stats().sent
  process.send({ ...report, meanBytes: bytes / packets })
})
