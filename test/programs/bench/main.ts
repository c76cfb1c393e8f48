/** Measures what members cost on this machine: `npm run bench`. */
import { LOSSES, measureAgreement } from './agreement.ts'
import { wishOf } from './arguments.ts'
import { measureDatagrams } from './datagrams.ts'
import { deathsCases, measureDeaths } from './deaths.ts'
import { BROADCASTS, measureBroadcasts, measureRealBroadcasts } from './messages.ts'
import { machineMeter } from './meter.ts'
import { measurePhases } from './phases.ts'
import { measureSockets } from './sockets.ts'
import { AGREEMENT_HEAD, agreementLine, BROADCASTS_HEAD, broadcastsLine, datagramTable, DEATHS_HEAD, deathsLine, PHASES_HEAD, phasesLine, progressLine, SOCKETS_HEAD, socketsLine } from './text.ts'

const say = (text: string): void => void process.stdout.write(`${text}\n`)

const phases = async (sizes: readonly number[]): Promise<void> => {
  say(`Simulated clusters, in seconds of CPU time:\n\n${PHASES_HEAD}`)
  for (const members of sizes) say(phasesLine(await measurePhases({ members, mostResidentBytes: Infinity }, machineMeter(), () => {})))
}
const datagrams = (members: number): void => {
  say(`What a datagram costs a member that knows ${members.toLocaleString('en-US')} others:\n`)
  say(datagramTable(measureDatagrams({ members, each: 500 }, () => Number(process.hrtime.bigint()) / 1000)))
}

const wish = wishOf(process.argv.slice(2))
switch (wish.kind) {
  case 'overview':
    await phases([50, 200, 500, 1000])
    say(`\nReal members in one process, over UDP:\n\n${SOCKETS_HEAD}`)
    for (const members of [64, 256]) say(socketsLine(await measureSockets({ members, settleMs: 20_000, restMs: 20_000 }, machineMeter())))
    say('')
    datagrams(10_000)
    break
  case 'phases':
    await phases(wish.sizes)
    break
  case 'large':
    await measurePhases(wish, machineMeter(), (progress) => say(progressLine(progress)))
    break
  case 'datagrams':
    datagrams(wish.members)
    break
  case 'agreement':
    say(`Milliseconds until all of ${wish.members} members agree, in the median:\n\n${AGREEMENT_HEAD}`)
    for (const loss of LOSSES) say(agreementLine(await measureAgreement({ members: wish.members, loss, seeds: 9 })))
    break
  case 'deaths':
    say(DEATHS_HEAD)
    for (const one of deathsCases(wish.talking)) say(deathsLine(await measureDeaths({ ...one, deaths: wish.deaths, seed: 1 })))
    break
  case 'broadcasts':
    say(BROADCASTS_HEAD)
    for (const row of BROADCASTS) say(broadcastsLine(await measureBroadcasts({ ...row, broadcasts: wish.broadcasts })))
    say(`64 members over UDP, in one process: ${(await measureRealBroadcasts(64, 100, () => Number(process.hrtime.bigint()) / 1e6)).toFixed(1)} ms until all have heard, in the median`)
    break
  case 'wrong':
    process.stderr.write(`${wish.problem}\n`)
    process.exitCode = 2
    break
  default:
    wish satisfies never
}
