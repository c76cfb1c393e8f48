/** How to install and start each library in the comparison. */
import { fileURLToPath } from 'node:url'
import { podName } from '../../ordinary.ts'
import { ordinarySerfFlags } from './serf.ts'

const ROOT = fileURLToPath(new URL('../../../..', import.meta.url))
const MEMBER = fileURLToPath(new URL('member.js', import.meta.url))

export interface Other {
  /** Selects it on the command line. */
  readonly name: string
  readonly title: string
  /** For the shell, in an empty folder. */
  readonly install: string
  /** The command that starts a member there. */
  readonly start: (number: number) => readonly string[]
  /** The signal at which it leaves in order. */
  readonly farewell: NodeJS.Signals
  /** It probes many times a second, which would disturb other clusters, so each of its clusters runs alone. */
  readonly runsAlone?: true
  /** It takes a minute or more to notice a paused member and is idle meanwhile, so other clusters need not wait. */
  readonly waitsOutPause?: true
}

const npm = (what: string): string => `npm init -y && npm install --no-audit --no-fund ${what}`
const inNode =
  (kind: string, folder = '.'): Other['start'] =>
  (number) => [process.execPath, MEMBER, kind, folder, `${number}`]

/** What a member runs: it prints which nodes come and go. */
const ERLANG = `spawn(fun() -> net_kernel:monitor_nodes(true), net_adm:ping('${podName(0)}@127.0.0.1'), (fun Tell() -> receive
  {nodeup, Node} -> io:format("join: ~s~n", [Node]); {nodedown, Node} -> io:format("leave: ~s~n", [Node]) end, Tell() end)() end).`

function serf(name: string, title: string, profile: string): Other {
  return {
    name,
    title,
    install: 'apt-get download serf && dpkg -x serf_*.deb .',
    start: (number) => [
      'usr/bin/serf',
      'agent',
      ...ordinarySerfFlags(podName(number)),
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
    name: 'rollcall',
    title: 'rollcall',
    install: 'true',
    start: inNode('rollcall', ROOT),
    farewell: 'SIGTERM',
  },
  {
    name: 'fast',
    title: 'rollcall, `fast`',
    install: 'true',
    start: inNode('fast', ROOT),
    runsAlone: true,
    farewell: 'SIGTERM',
  },
  serf('serf', 'serf 0.9.4 (memberlist)', 'lan'),
  serf('serf-local', 'serf 0.9.4, `local`', 'local'),
  {
    name: 'erlang',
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
      `${podName(number)}@127.0.0.1`,
      '-eval',
      ERLANG,
    ],
    waitsOutPause: true,
    farewell: 'SIGTERM',
  },
  {
    name: 'moleculer',
    title: 'moleculer 0.15.2, TCP',
    install: npm('moleculer@0.15.2'),
    start: inNode('moleculer'),
    waitsOutPause: true,
    farewell: 'SIGTERM',
  },
  {
    name: 'swim',
    title: 'swim 0.6.0',
    // Its msgpack did not compile on Node 20; msgpackr has the same functions.
    install: `echo '{"overrides":{"msgpack":"npm:msgpackr@2.1.6"}}' > package.json && npm install --no-audit --no-fund swim@0.6.0`,
    start: inNode('swim'),
    runsAlone: true,
    farewell: 'SIGTERM',
  },
]
