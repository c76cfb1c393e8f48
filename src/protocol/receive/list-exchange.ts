/** Routes the packets of list downloads and repairs: requests to the list server, and replies to this member's handshakes. */
import type { Counters } from '../counters.ts'
import type { Layers } from '../layers.ts'
import type { Greetings } from '../lists/greetings.ts'
import type { Joiners } from '../lists/joiners.ts'
import type { ListServer, Service } from '../lists/list-server.ts'
import type { Instant, Message } from '../types.ts'
import type { AddressReports } from './address-reports.ts'
import type { Received } from './classify.ts'

type ListMessage = Extract<Message, { kind: 'hello' | 'challenge' | 'want' | 'compare' | 'page' | 'compared' }>

export interface ListExchangeParts {
  readonly greetings: Greetings
  readonly listServer: ListServer
  readonly joiners: Joiners
  readonly addressReports: AddressReports
  readonly layers: Layers
  readonly counters: Counters
}

export function routeListMessage(
  parts: ListExchangeParts,
  message: ListMessage,
  { packet, from }: Received,
  now: Instant,
): void {
  const { greetings, listServer, joiners, addressReports, layers, counters } = parts
  const { sender, updates } = packet
  if ((message.kind === 'hello' || message.kind === 'want') && listServer.hasNoList) return
  switch (message.kind) {
    case 'hello':
      if (greetings.isBack(now)) {
        counters.ignored.absent++
        return
      }
      addressReports.onHello(message, now)
      if (message.purpose === 'join') {
        greetings.seeds.onNewcomer(now)
        joiners.onHello(sender)
        layers.onHandshake(sender, from, now)
      }
      return listServer.hello(message, from, now)
    case 'challenge':
      if (greetings.challenged(message, sender, now)) addressReports.onChallenge(message.seen, now)
      else counters.ignored.unexpected++
      return
    case 'want':
      joiners.onServed(sender, now)
      return countRefusal(listServer.want(message, sender, from, now), counters)
    case 'compare':
      return countRefusal(listServer.compare(message, from, now), counters)
    case 'page':
    case 'compared':
      // The last page leads to list-merge.ts.
      if (!greetings.page(message, updates, sender.name, now)) counters.ignored.unexpected++
  }
}

function countRefusal(service: Service, counters: Counters): void {
  if (service !== 'given') counters.ignored[service]++
}
