/** For each heading of src/docs/guarantees.md, its tests: a file in `test/`, and part of a title in that file. */
export const GUARANTEE_TESTS = {
  'Lists are eventually consistent': [
    ['properties/bounds.slow.test.ts', 'see the same within the bound'],
    ['scenarios/partitions.slow.test.ts', 'find one another although the seed of all is in one half'],
    ['scenarios/healing-after-churn.slow.test.ts', 'heals within convergenceMs'],
  ],
  'Failures are detected': [
    ['properties/bounds.slow.test.ts', 'in the mean time and within the usual'],
    ['scenarios/detection.slow.test.ts', 'is told as failed by all others within 12 s'],
  ],
  'Brief faults do not remove a member': [
    ['scenarios/one-way.slow.test.ts', 'removes nobody in two minutes'],
    ['scenarios/frozen.slow.test.ts', 'for a second and a half is not removed'],
    ['scenarios/loss.release.test.ts', 'remove nobody in ten minutes'],
  ],
  'A partial partition is visible': [
    ['scenarios/partial-partition.slow.test.ts', 'is marked within ten intervals of probe() among 50'],
    ['scenarios/partial-partition.slow.test.ts', 'is not set by'],
    ['scenarios/firewalls.slow.test.ts', 'is marked within ten intervals of probe() until it is repaired'],
    ['scenarios/firewalls.slow.test.ts', 'sets no mark despite'],
    ['properties/partial-partitions.slow.test.ts', 'converge while a partial partition lasts'],
  ],
  'Overload slows a cluster down': [
    ['scenarios/overload.slow.test.ts', 'Overload slows a cluster down'],
    ['scenarios/overload.slow.test.ts', 'warns once with the remedy'],
    ['sim/scenario/overloaded.slow.test.ts', 'catch a mutant without feedback'],
  ],
  'Messages slow down before they delay probes': [
    ['layers/streams/slow-uplink.slow.test.ts', 'A publisher fills an uplink of'],
    ['layers/streams/mixed-paths.slow.test.ts', 'far subscribers fill'],
    ['sim/mutants/own-traffic.slow.test.ts', 'catches an unbounded window'],
    ['layers/streams/fairness.slow.test.ts', 'Subscribers that have vanished delay a burst to the others'],
  ],
  'With a thread, a busy member stays and a hung one goes': [
    ['runtime/service-state.slow.test.ts', 'is removed, silent for'],
  ],
  'Events match the list': [
    ['properties/story.slow.test.ts', 'are for each name the story'],
    ['contract/contract.ts', 'whoever reads members() and then listens has missed nothing'],
  ],
  'A name has one listed instance': [
    ['contract/contract.ts', 'refuses the name of a living member elsewhere'],
    ['scenarios/frozen.slow.test.ts', 'both run on, and are warned'],
  ],
  'An address has one listed peer': [
    ['scenarios/joins.slow.test.ts', 'joins after its predecessor has left, among'],
    ['scenarios/joins.slow.test.ts', 'do not flap, and cause a warning'],
  ],
  'A peer joins only after it has answered': [
    ['scenarios/joins.slow.test.ts', 'if it died while it joined'],
    ['scenarios/joins.slow.test.ts', 'if it died behind a partition'],
  ],
  'Equal lists give equal choices': [
    ['cluster/choices.test.ts', 'do not change when another member leaves'],
    ['properties/oldest.release.test.ts', 'there may be two, but not for longer'],
  ],
  'A burst of changes gives one settled view': [
    ['cluster/settled/bursts.release.test.ts', 'survivors see one settled view'],
  ],
  'A listed member is reached, or you are told': [
    ['layers/routes/relays.slow.test.ts', 'messages arrive, the first within a second'],
    ['layers/routes/relays.slow.test.ts', 'the sender and ask() name the peer and the MTU'],
  ],
  'Direct messages arrive once and in order': [
    ['layers/direct/may-have-run.slow.test.ts', 'says whether the handler may have run'],
    ['layers/direct/direct.slow.test.ts', 'arrive once and in order under loss'],
    ['layers/direct/direct.slow.test.ts', 'are refused at a full queue, which delays no other peer'],
    ['layers/bursts.slow.test.ts', 'of 64 MiB from send() arrives in order'],
    ['layers/leave-backlog.slow.test.ts', 'delivers 4 MB to a distant peer'],
  ],
  'A reply survives a graceful leave': [
    ['layers/direct/last-replies.slow.test.ts', 'arrive although the caller stalls'],
    ['layers/direct/last-replies.slow.test.ts', 'arrive after an outage'],
    ['layers/direct/last-replies.slow.test.ts', 'is rejected as soon as'],
  ],
  'A subscriber gets every message or a gap': [
    ['layers/bursts.slow.test.ts', 'of 64 MiB reaches a subscriber'],
    ['layers/topics/starting.slow.test.ts', 'members without a gap'],
    ['contract/topics.ts', 'deliver everything between start() and leave()'],
    ['layers/topics/faults.slow.test.ts', 'recover from a partition that is noticed by'],
  ],
  'A broadcast reaches every running member once': [
    ['scenarios/broadcasts.slow.test.ts', 'arrives from a member that starts, broadcasts and leaves'],
    ['scenarios/broadcasts.release.test.ts', 'all arrive once after a partition of a minute'],
  ],
  'A call without retry runs at most once': [
    ['cluster/pool/replaced-clients.slow.test.ts', 'Writes run once, on open clients, through any fault'],
    ['cluster/pool/clients.slow.test.ts', 'is closed once, after its calls'],
    ['properties/pools.slow.test.ts', 'A pool keeps its promises under harsh faults'],
  ],
  'A failing peer is avoided, and used again': [
    ['cluster/pool/failures.slow.test.ts', 'costs a few calls and one warning, and is used again'],
    ['cluster/pool/outliers.slow.test.ts', 'A peer that fails a third of its calls'],
    ['cluster/pool/aborts.slow.test.ts', 'A hung peer is noticed although callers abort first'],
    ['cluster/pool/replaced-clients.slow.test.ts', 'Connections that break are replaced'],
    ['cluster/pool/shared-faults.slow.test.ts', 'After an outage of all peers'],
  ],
  'Calls can outlast a loss of gossip': [
    ['cluster/pool/removals.slow.test.ts', 'calls go on while only gossip is blocked'],
    ['cluster/pool/removals.slow.test.ts', 'a peer goes when that time is up'],
  ],
  'A lease has at most one holder': [
    ['layers/lease/generated.release.test.ts', 'never have two holders or a falling token'],
  ],
  'Presence converges, and deletions are final': [
    [
      'layers/presence/faults.slow.test.ts',
      'converges after partitions, restarts and loss, and no deleted entry returns',
    ],
  ],
  'Network and system errors do not crash your process': [
    ['net/system-faults.release.test.ts', 'settles every promise and leaks nothing'],
    ['fuzz/fuzz.release.test.ts', 'do members no harm'],
  ],
  'Keys exclude outsiders and rotate without downtime': [
    ['contract/edge-cases.ts', 'keep out those who have none'],
    ['scenarios/keys.slow.test.ts', 'loses no member, fires no suspect, and refuses no packet'],
    ['cluster/key-source.slow.test.ts', 'sends and receives nothing before the first read'],
    ['cluster/key-source.slow.test.ts', 'keeps the keys, warns and recovers'],
    ['compatibility/keys.release.test.ts', 'Five processes rotate a key through a file under load'],
  ],
  'Saved peers survive a crash': [
    ['runtime/saved-peers/seeds-file.slow.test.ts', 'is readable after its writer is killed while it saves'],
    ['runtime/seed-sources.slow.test.ts', 'rejoins a member whose only seed is gone'],
  ],
  'A seed reproduces a simulation': [['sim/pinned/pinned.slow.test.ts', 'has the trace hash that is written down']],
}
