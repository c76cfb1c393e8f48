/** An editor explains each public name, from the comments in the built declarations. */
import { describe, expect, it } from 'vitest'
import { NONSTANDARD } from '../terms.ts'
import { publicNames } from './public-names.ts'

/** By file. A name also stands for its members. */
type Exemptions = Readonly<Record<string, readonly string[]>>

/** These files date from 0.2, and `.ci/new-files` does not list them. Add nothing here: write the comment. */
const UNCOMMENTED: Exemptions = {
  'sim/kernel/latency.ts': ['LatencyOptions'],
  'sim/network/link-options.ts': [
    'LinkOptions.bursts',
    'LinkOptions.reordering',
    'LinkOptions.slowPairs',
    'LinkOptions.spikes',
  ],
  'sim/network/packets.ts': ['PacketVerdict.delayMs', 'SimulatedPacket.to'],
  'sim/network/routes.ts': ['HostAddress'],
  'sim/play/calls.ts': ['Called'],
  'sim/play/report.ts': ['Detection', 'Outcome', 'PlayFailure', 'PlayReport', 'Sent'],
  'sim/play/shrink.ts': ['ShrinkOptions', 'Shrunk'],
  'sim/scenario/scenario.ts': ['Step'],
  'sim/simulation/datagrams.ts': ['DatagramCodec.constructor', 'Decoded'],
  'sim/simulation/observations.ts': ['MembershipCounters'],
  'sim/simulation/simulation.ts': [
    'Simulation.call',
    'Simulation.constructor',
    'Simulation.converged',
    'Simulation.failover',
    'Simulation.restart',
    'Simulation.runUntil',
    'Simulation.settle',
  ],
  'sim/simulation/stranger.ts': ['Stranger.record', 'Stranger.send', 'Stranger.sent', 'TapedDatagram'],
  'src/cluster/view/member.ts': ['DepartedMember', 'Member.state'],
  'src/cluster/client/message.ts': ['ClusterEvent'],
  'src/cluster/view/view.ts': ['MemberEvent'],
  'src/api/cluster.ts': ['Cluster.leave', 'Cluster.pool'],
  'src/cluster/diagnostics.ts': ['DiagnosticsMessage.self', 'Notice'],
  'src/cluster/options.ts': ['AddressOptions.seeds', 'ObserverOptions', 'OptionsWithKeySource.keys', 'TextForms'],
  'src/api/stats.ts': ['ClusterStats.protocol'],
  'src/errors.ts': ['NameConflictError', 'RollcallError'],
  'src/protocol/counters.ts': ['Condition'],
  'src/protocol/types.ts': [
    'Address',
    'Claim',
    'Digest.count',
    'Fingerprint',
    'Given',
    'Incarnation.unit',
    'Instance.unit',
    'Life',
    'Message',
    'Nonce.unit',
    'Packet',
    'Sequence.unit',
    'Update',
    'Wanted',
  ],
}

/** The same for options that state no default. */
const WITHOUT_DEFAULT: Exemptions = {
  'sim/kernel/latency.ts': ['LatencyOptions.leastMs'],
  'sim/network/link-options.ts': ['LinkOptions.slowPairs.addMs', 'LinkOptions.slowPairs.factor'],
  'sim/play/shrink.ts': ['ShrinkOptions.onProgress'],
  'src/cluster/view/choices.ts': ['OwnersOptions.zone'],
  'src/cluster/leave.ts': ['LeaveOptions.signal'],
  'src/cluster/waits.ts': ['WaitOptions.signal'],
  'src/cluster/options.ts': ['AddressOptions.seeds', 'BaseOptions.advertise.host', 'ObserverOptions.metadata'],
}

/** Public types refer to these, but filter them out. Only the type checker could tell. */
const NEVER_SHOWN: Exemptions = {
  'src/cluster/history/evidence/codec.ts': ['Evidence', 'EvidenceReply', 'EvidenceRequest'],
}

/** These files also date from 0.2, and keep its terms. Add nothing here: reword the comment. */
const WITH_OLD_TERMS: ReadonlySet<string> = new Set([
  'sim/arbitraries.ts',
  'sim/kernel/faults.ts',
  'sim/kernel/moments.ts',
  'sim/play/report.ts',
  'sim/play/shrink.ts',
  'sim/scenario/scenario.ts',
  'sim/service/host.ts',
  'sim/simulation/datagrams.ts',
  'sim/simulation/simulation.ts',
  'sim/simulation/stranger.ts',
  'src/cluster/view/member.ts',
  'src/cluster/bounds.ts',
  'src/api/cluster.ts',
  'src/cluster/keys.ts',
  'src/cluster/options.ts',
  'src/api/stats.ts',
  'src/errors.ts',
  'src/protocol/counters.ts',
  'src/protocol/outbox.ts',
  'src/protocol/settings/settings.ts',
  'src/protocol/types.ts',
  'src/runtime/surroundings.ts',
  'src/wire/key-ring.ts',
])

/** Code and links hold API names, which may use any term. "It lives" is the ordinary verb. */
const UNCHECKED = /```[^]*?```|`[^`]*`|\{@link[^}]*\}|\bit lives\b/g

const OPTION = /^(?:\w*(?:Options|Constraints|Choices)|Program|Backend)\./

function labelOf({ file, name }) {
  return `${file}: ${name}`
}

function covers(exemption, label) {
  return `${label}.`.startsWith(`${exemption}.`)
}

/** The names that no exemption covers, and the exemptions that cover no name. */
function compare(names, ...tables: Exemptions[]) {
  const labels = names.map(labelOf)
  const exemptions = tables.flatMap(Object.entries).flatMap(([file, all]) => all.map((name) => labelOf({ file, name })))
  return {
    missing: labels.filter((label) => !exemptions.some((exemption) => covers(exemption, label))),
    needlessExemptions: exemptions.filter((exemption) => !labels.some((label) => covers(exemption, label))),
  }
}

describe('The public names', () => {
  const names = publicNames()

  it.each([
    ['a function', 'src/features/socket-io/index.ts: createAdapter'],
    ['an export under another name', 'src/features/shared/streams/codec.ts: Segment'],
    ['a member of a class', 'sim/kernel/errors.ts: SimulationError.code'],
    ['an inherited member', 'src/features/lease/codec.ts: LeaseAddress.lease'],
    ['a nested member', 'src/runtime/traffic.ts: TrafficStats.sent.failed'],
    ['a member of a type that is not exported', 'sim/simulation/options.ts: MemberOptions.readMessage'],
  ])('include %s', (_kind, label) => {
    expect(names.map(labelOf)).toContain(label)
  })

  it('have a comment', () => {
    const uncommented = names.filter(({ comment }) => comment === '')
    expect(compare(uncommented, UNCOMMENTED, NEVER_SHOWN)).toEqual({ missing: [], needlessExemptions: [] })
  })

  it('are explained in the terms of the manual', () => {
    const checked = names.filter(({ file }) => !WITH_OLD_TERMS.has(file))
    const nonstandard = checked.filter(({ comment }) => NONSTANDARD.test(comment.replaceAll(UNCHECKED, '')))
    expect(nonstandard.map(labelOf)).toEqual([])
  })

  it('state their default, if they are options', () => {
    const options = names.filter(({ name, isOptional }) => isOptional && OPTION.test(name))
    const silent = options.filter(({ comment }) => !/\bDefault\b|@deprecated/.test(comment))
    expect(compare(silent, WITHOUT_DEFAULT)).toEqual({ missing: [], needlessExemptions: [] })
  })
})
