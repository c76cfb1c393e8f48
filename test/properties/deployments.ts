/** rollcall under its own deployments, with ordinary members. Half of the scenarios have only crashes, power losses, new addresses and new hosts. */
import assert from 'node:assert/strict'
import { ordinaryOptions, podName } from '../ordinary.ts'

const nameOf = (host: string) => podName(Number(host.slice(1)))

/** The options of `checkProperty`. */
export function deploymentProperty(faults = ['deploy', 'add', 'blackout', 'crash', 'vanish', 'new-address']) {
  /** By instance. */
  const members = new Map()
  const [left, failed] = [new Set(), new Map()]
  const problems = []
  const stays = (instance) => {
    const { cluster, signal } = members.get(instance)
    return !signal.aborted && (cluster.state === 'starting' || cluster.state === 'running')
  }

  function service({ name, cluster, signal }) {
    const { instance } = cluster.self
    members.set(instance, { cluster, signal })
    cluster.on('message', ({ reply }) => reply('state'))
    cluster.on('join', (peer) =>
      cluster.ask(peer.name, 'state?').catch(({ message }) => {
        if (stays(instance) && stays(peer.instance)) problems.push(`${name} got no reply: ${message}`)
      }),
    )
    cluster.on(
      'leave',
      (peer, reason) => reason === 'failed' && failed.set(peer.instance, `${name} reports ${peer.name}`),
    )
    cluster.on('close', (reason) => reason === undefined && left.add(instance))
  }

  return {
    faults,
    sealed: false,
    options: (host) => ({ name: nameOf(host), ...ordinaryOptions(nameOf(host)) }),
    service,
    onSimulation() {
      for (const collection of [members, left, failed]) collection.clear()
      problems.length = 0
    },
    finally: {
      'nobody that left is reported as failed': () =>
        assert.deepEqual(
          [...left].flatMap((instance) => failed.get(instance) ?? []),
          [],
        ),
      'a request from a join handler to a peer that stays is answered': () => assert.deepEqual(problems, []),
    },
  }
}
