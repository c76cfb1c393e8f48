/** What a process saw, in words. */
import type { Told } from './watch.ts'

export function eventLine(type: string, name: string, details: string): string {
  return `${type.padEnd(7)}  ${name.padEnd(4)}  ${details}`
}

export function describeEvent(event: Told): string {
  return eventLine(event.type, event.member.name, detailsOf(event))
}

function detailsOf(event: Told): string {
  const { member } = event
  switch (event.type) {
    case 'join':
      return `at ${member.address}`
    case 'update':
      return `${statusOf(event.previous)} -> ${statusOf(member)}`
    case 'leave':
      return event.reason
    case 'suspect':
      return 'no reply to a probe'
    case 'recover':
      return 'suspicion refuted'
    case 'message':
      return event.message.how
    default:
      return event satisfies never
  }
}

function statusOf({ metadata, busy }: Told['member']): string {
  return busy === true ? `${metadata.status} (busy)` : metadata.status
}
