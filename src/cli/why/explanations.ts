/** A fault that could have left the evidence. */
export type Explanation =
  | 'left'
  | 'exited'
  | 'killed'
  | 'restarted'
  | 'hung'
  | 'busy'
  | 'frozen'
  | 'waiting'
  | 'machine-lost'
  | 'dropped'
  | 'rejected'
  | 'partition'
  | 'slow'
  | 'peers-gone'
  | 'witness'
  | 'wrong-key'
  | 'wrong-cluster'
  | 'not-allowed'
  | 'replies-dropped'
  | 'name-taken'
  | 'command'
  | 'gave-up'
  | 'never-arrived'
  | 'never-sent'

/** The text also names two conditions of the machine. The JSON keeps to the explanations that scripts know. */
export type Fit = Explanation | 'suspended' | 'starved'

export const EXPLANATIONS: Readonly<Record<Fit, { readonly cause: string; readonly remedy: string }>> = {
  left: { cause: 'it left gracefully', remedy: 'none, if it was stopped on purpose' },
  exited: {
    cause: 'its process exited without leaving, as after an uncaught error or `process.exit()`',
    remedy: 'read the end of its log, and call `leave()` before a planned exit',
  },
  killed: {
    cause: 'its process was killed or crashed',
    remedy: 'look for the out-of-memory killer or a supervisor’s signal, and set `leaveOn` for planned stops',
  },
  restarted: {
    cause: 'a new process took its name before anybody had missed the old one',
    remedy: 'ask its supervisor why it restarted, and set `leaveOn` for planned restarts',
  },
  hung: {
    cause: 'its event loop was blocked for `hungAfterMs`, so its protocol thread withdrew it',
    remedy: 'split up the blocking work, or raise `hungAfterMs`',
  },
  busy: {
    cause: 'its own code or garbage collection blocked the event loop',
    remedy: 'set `thread: true`, or move that work off the event loop',
  },
  frozen: {
    cause: 'its process was frozen, as by SIGSTOP, a paused VM, swapping or CPU throttling',
    remedy: 'check what paused it and its CPU and memory limits, or raise `suspicionFactor` on all members',
  },
  suspended: {
    cause: 'its machine was suspended: its clock jumped, and peers missed it meanwhile',
    remedy: 'keep the machine awake, or stop the member before a suspend',
  },
  starved: {
    cause: 'it was short of CPU, because of a CPU limit or an overloaded host',
    remedy: 'raise its CPU limit or request, or run fewer processes on that host',
  },
  waiting: {
    cause: 'it waited in a synchronous call, such as `execSync()` or a read from a slow disk',
    remedy: 'set `thread: true`, or use the asynchronous call',
  },
  'machine-lost': { cause: 'its machine, container or zone went down', remedy: 'check that the machine is up' },
  dropped: {
    cause: 'a firewall or the network dropped its packets',
    remedy: 'allow UDP on its port in both directions, and check the network between it and its peers',
  },
  rejected: {
    cause: 'a firewall rejected the packets to its port',
    remedy: 'allow UDP on its port, and reload firewall rules atomically',
  },
  partition: {
    cause: 'a network partition separated groups of members',
    remedy: 'check the routes and firewalls between the sides, which merge by themselves once UDP passes',
  },
  slow: {
    cause: 'its replies come late, because of load or latency',
    remedy: "check its load and that of its accusers, or use `profile: 'wan'`",
  },
  'peers-gone': { cause: 'all its peers had stopped', remedy: 'ask `why` about them' },
  witness: {
    cause: 'the members that removed it were cut off themselves',
    remedy: 'ask `why` about those members',
  },
  'wrong-key': {
    cause: 'its key is wrong, as after a missed rotation, or only one side has a key',
    remedy: 'give it the members’ `keys` and `sealing`; `rollcall keys` shows their fingerprints',
  },
  'wrong-cluster': {
    cause: 'its cluster name differs',
    remedy: 'give it the members’ `cluster`, or correct its seeds if it belongs to another service',
  },
  'not-allowed': {
    cause: 'its address is outside the members’ `allow` option',
    remedy: 'add the address to `allow` on every member, if it should join',
  },
  'replies-dropped': {
    cause: 'its key and cluster name are right, but the members have not reached it or admitted it',
    remedy: 'allow incoming UDP on its port, check its `advertise`, and read its warnings',
  },
  'name-taken': { cause: 'its name was taken by a running member', remedy: 'stop or rename one of the two' },
  command: {
    cause: 'the sender was no member, but a rollcall command on that host',
    remedy: 'set ROLLCALL_CLUSTER and ROLLCALL_KEY for the commands',
  },
  'gave-up': { cause: 'its process ended before it had joined', remedy: 'read the end of its log' },
  'never-arrived': {
    cause: 'a firewall or the network blocks its packets',
    remedy: 'allow UDP from it to the seeds’ port, and run `rollcall check` on that machine',
  },
  'never-sent': {
    cause: 'it does not run, has other seeds, or sends from another address, as behind NAT',
    remedy: 'check its process, and give this command the seeds that it uses',
  },
}
