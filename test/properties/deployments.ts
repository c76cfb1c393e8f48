/**
 * rollcall under its own deployments, with ordinary members that use the cluster as services do. Half of the scenarios have
 * only crashes, power losses, new addresses and new hosts. successions.ts has further ones. The service needs simulated timers.
 */
import assert from 'node:assert/strict'
import { oldestOf } from '../../src/index.ts'
import { ordinaryMetadata, ordinaryOptions } from '../ordinary.ts'
import { nameOf } from './successions.ts'

const FAULTS = ['deploy', 'add', 'blackout', 'crash', 'vanish', 'new-address']
const EVENTS = ['join', 'update', 'suspect', 'recover', 'leave']
/** After a start. The last is within the probe interval of `wan`. */
const PUBLISHES_AT_MS = [1, 13, 59, 131, 397, 887, 2311, 4703]

const stays = ({ cluster, signal }) => !signal.aborted && (cluster.state === 'starting' || cluster.state === 'running')

const pagesOf = (cluster) => cluster.stats().received.byKind.page.packets
const peersOf = (cluster) => cluster.peers().map((peer) => peer.instance)

/** The options of `checkProperty`. */
export function deploymentProperty(profile = 'lan') {
  /** By instance. */
  const members = new Map()
  const [left, failed] = [new Set(), new Map()]
  /** The names for which a successor is waiting. */
  const awaitedNames = new Set()
  const [problems, unlisted] = [[], []]

  function service({ name, cluster, signal }) {
    const { instance } = cluster.self
    const member = { name, cluster, signal, published: [], received: new Set(), firstList: undefined }
    const predecessor = [...members.values()].find((other) => other.name === name && stays(other))
    if (predecessor !== undefined) void succeed(member, predecessor)
    members.set(instance, member)
    const topic = cluster.topic('changes')
    topic.subscribe((id) => member.received.add(id))

    function publish() {
      const id = `${instance} ${member.published.length}`
      // A successor holds its messages for the peers on its list, and may lose those that it gets while it waits.
      const peers = awaitedNames.has(name) && pagesOf(cluster) > 0 ? [...(member.inherited ?? [])] : []
      peers.push(...peersOf(cluster))
      const listed = peers.filter((peer) => !awaitedNames.has(members.get(peer).name))
      member.published.push({ id, pages: member.firstList ? undefined : pagesOf(cluster), listed })
      return topic.publish(id)
    }

    async function ask(peer) {
      // Peers list only one of two processes with a name.
      const isOwed = !awaitedNames.has(name) && !awaitedNames.has(peer.name)
      try {
        await cluster.ask(peer.name, 'state?')
      } catch ({ message }) {
        if (isOwed && stays(member) && stays(members.get(peer.instance)))
          problems.push(`${name} got no reply: ${message}`)
      }
    }

    /** A rejection is an uncaught error, which fails the run. */
    function onEvent(peer) {
      const leads = oldestOf(cluster.members()) === cluster.self
      const asked = cluster.member(peer.name) ?? oldestOf(cluster.peers())
      return Promise.all([
        cluster.setMetadata({ ...ordinaryMetadata(nameOf(name)), leads }),
        asked && ask(asked),
        publish(),
      ])
    }

    for (const atMs of PUBLISHES_AT_MS) setTimeout(() => stays(member) && publish(), atMs).unref()
    for (const event of EVENTS) cluster.on(event, onEvent)
    cluster.once('join', () =>
      queueMicrotask(() => (member.firstList = { pages: pagesOf(cluster), peers: peersOf(cluster) })),
    )
    cluster.on('message', ({ reply }) => reply('state'))
    cluster.on(
      'leave',
      (peer, reason) => reason === 'failed' && failed.set(peer.instance, `${name} reports ${peer.name}`),
    )
    cluster.on('close', (reason) => reason === undefined && left.add(instance))
  }

  /** However long a successor has waited for its name, it starts with the peers that its predecessor had. */
  async function succeed(member, predecessor) {
    const { name, cluster } = member
    const inherited = (member.inherited = peersOf(predecessor.cluster))
    awaitedNames.add(name)
    await cluster.start({ waitForPredecessorMs: 300_000 })
    awaitedNames.delete(name)
    for (const instance of inherited.filter((one) => stays(members.get(one)) && !peersOf(cluster).includes(one)))
      unlisted.push(`${name} has started without ${members.get(instance).name}`)
  }

  /** A message is owed to the listed peers. While the first list is whole but withheld, it is owed to the peers on that. */
  function* lostMessages() {
    for (const { name, published, firstList } of [...members.values()].filter(stays)) {
      for (const [index, { id, pages, listed }] of published.entries()) {
        const isWithheld = listed.length === 0 && pages > 0 && pages === firstList?.pages
        for (const peer of (isWithheld ? firstList.peers : listed).map((instance) => members.get(instance)))
          if (stays(peer) && !peer.received.has(id)) yield `${peer.name} lacks message ${index} of ${name}`
      }
    }
  }

  return {
    faults: FAULTS,
    sealed: false,
    options: (host) => ({ name: nameOf(host), ...ordinaryOptions(nameOf(host)), profile }),
    service,
    onSimulation(sim) {
      // A deployment's slow links exceed the probe timeout of this profile, which is for a LAN.
      if (profile === 'fast') sim.network({})
      for (const collection of [members, left, failed, awaitedNames]) collection.clear()
      problems.length = unlisted.length = 0
    },
    finally: {
      'nobody that left is reported as failed': () =>
        assert.deepEqual(
          [...left].flatMap((instance) => failed.get(instance) ?? []),
          [],
        ),
      'a request from a handler to a peer that stays is answered': () => assert.deepEqual(problems, []),
      'a successor starts with the whole list': () => assert.deepEqual(unlisted, []),
      'no message is lost between members that stay': (sim) =>
        sim
          .runUntil(() => lostMessages().next().done, { withinMs: 5000 })
          .catch(() => assert.deepEqual([...lostMessages()], [])),
    },
  }
}
