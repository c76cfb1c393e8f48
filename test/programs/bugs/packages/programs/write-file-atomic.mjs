import { existsSync, readFileSync } from 'node:fs'
import writeFile from 'write-file-atomic'

const FILE = '/data/db.json'
const notes = existsSync(FILE) ? JSON.parse(readFileSync(FILE, 'utf8')) : []

export function save() {
  notes.push('x'.repeat(200))
  return writeFile(FILE, JSON.stringify(notes))
}

setInterval(() => {}, 60_000) // keeps the process alive
