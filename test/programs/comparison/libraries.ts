/** How to install and start each library in the comparison. */
import { fileURLToPath } from 'node:url'

const ROOT = fileURLToPath(new URL('../../../..', import.meta.url))
const MEMBER = fileURLToPath(new URL('member.js', import.meta.url))

export interface Other {
  readonly title: string
  /** For the shell, in an empty folder. */
  readonly install: string
  /** The command that starts a member there. */
  readonly start: (number: number) => readonly string[]
  /** The signal at which it leaves in order. */
  readonly farewell: NodeJS.Signals
  /**
   * For libraries that probe many times a second, whose clusters would disturb each other. They run one at a time:
   * `first` before any other cluster exists, `last` while the slowest libraries wait for their timeouts.
   */
  readonly turn?: 'first' | 'last'
}

const npm = (what: string): string => `npm init -y && npm install --no-audit --no-fund ${what}`
const inNode =
  (kind: string, folder = '.'): Other['start'] =>
  (number) => [process.execPath, MEMBER, kind, folder, `${number}`]

/** What a member runs: it prints which nodes come and go. */
const ERLANG = `spawn(fun() -> net_kernel:monitor_nodes(true), net_adm:ping('m0@127.0.0.1'), (fun Tell() -> receive
  {nodeup, Node} -> io:format("join: ~s~n", [Node]); {nodedown, Node} -> io:format("leave: ~s~n", [Node]) end, Tell() end)() end).`

function serf(title: string, profile: string): Other {
  return {
    title,
    install: 'apt-get download serf && dpkg -x serf_*.deb .',
    start: (number) => [
      'usr/bin/serf',
      'agent',
      `-node=m${number}`,
      `-bind=127.0.0.1:${7500 + number}`,
      `-rpc-addr=127.0.0.1:${7600 + number}`,
      `-profile=${profile}`,
      ...(number === 0 ? [] : ['-join=127.0.0.1:7500']),
    ],
    farewell: 'SIGINT',
  }
}

export const runsInNode = ({ start }: Other): boolean => start(0)[0] === process.execPath

export const OTHERS: readonly Other[] = [
  {
    title: 'rollcall',
    install: 'true',
    start: inNode('rollcall', ROOT),
    farewell: 'SIGTERM',
  },
  { title: 'rollcall, `fast`', install: 'true', start: inNode('fast', ROOT), turn: 'first', farewell: 'SIGTERM' },
  serf('serf 0.9.4 (memberlist)', 'lan'),
  serf('serf 0.9.4, `local`', 'local'),
  {
    title: 'Erlang/OTP 25',
    install: 'apt-get download erlang-base && dpkg -x erlang-base_*.deb . && ln -s usr/lib/erlang/erts-* erts',
    start: (number) => [
      'sh',
      '-c',
      'ROOTDIR=$PWD/usr/lib/erlang BINDIR=$PWD/erts/bin EMU=beam PROGNAME=erl HOME=$PWD exec erts/bin/erlexec "$@"',
      'erl',
      '-noinput',
      '-boot',
      'start_clean',
      '-setcookie',
      'others',
      '-name',
      `m${number}@127.0.0.1`,
      '-eval',
      ERLANG,
    ],
    farewell: 'SIGTERM',
  },
  {
    title: 'moleculer 0.14.36, TCP',
    install: npm('moleculer@0.14.36'),
    start: inNode('moleculer'),
    farewell: 'SIGTERM',
  },
  {
    title: 'swim 0.6.0',
    // Its msgpack does not compile on Node 20; msgpackr has the same functions.
    install: `echo '{"overrides":{"msgpack":"npm:msgpackr@1.11.5"}}' > package.json && npm install --no-audit --no-fund swim@0.6.0`,
    start: inNode('swim'),
    turn: 'last',
    farewell: 'SIGTERM',
  },
]
