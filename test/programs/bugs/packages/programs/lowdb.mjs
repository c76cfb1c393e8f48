import { JSONFilePreset } from 'lowdb/node'

const db = await JSONFilePreset('/data/db.json', [])

export const save = () => db.update((notes) => notes.push('x'.repeat(200)))

setInterval(() => {}, 60_000) // keeps the process alive
