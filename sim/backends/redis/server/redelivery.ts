import type { Database } from './core.ts'

/** A consumer that reads its pending entries, as after a crash, gets them delivered again. The package leaves them unchanged. */
export function recordRedeliveries(database: Database): void {
  const updateStream = database.updateStream.bind(database)
  database.updateStream = (key, change) =>
    // Each update gets a new view of the stream.
    updateStream(key, (stream) => {
      const readGroup = stream.readGroup.bind(stream)
      stream.readGroup = (group, consumer, from, options, nowMs) => {
        const entries = readGroup(group, consumer, from, options, nowMs)
        if (from === '>') return entries
        for (const { id, fields } of entries) {
          const pending = group.pending.get(`${id.ms}-${id.seq}`)
          if (pending === undefined || fields === null) continue
          pending.deliveredAt = nowMs
          pending.deliveryCount++
        }
        return entries
      }
      return change(stream)
    })
}
