/** What a process saw, in words. */
import type { Report } from './messages.ts'
import type { Told } from './watch.ts'

export function describeReport(report: Report): string {
  if (report.type === 'started') return `started at ${report.address}, instance ${shortLife(report.instance)}`
  const { event } = report
  return `${event.type.padEnd(7)}  ${event.member.name.padEnd(4)}  ${describeEvent(event)}`
}

function describeEvent(event: Told): string {
  const { member } = event
  switch (event.type) {
    case 'join':
      return `${member.metadata.status}, instance ${shortLife(member.instance)}`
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

/** Long enough to tell a few lives apart. */
function shortLife(instance: string): string {
  return instance.slice(0, 6)
}
