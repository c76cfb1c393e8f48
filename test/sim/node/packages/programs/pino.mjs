import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import pino from 'pino'
import { exercise, NAME } from './exercise.mjs'

pino().child({ component: 'main' }).info('to standard output')
pino(pino.destination({ dest: '/data/log', sync: false, append: false })).warn('to a file')
await exercise(() => {
  const line = JSON.parse(readFileSync('/data/log', 'utf8'))
  assert.deepEqual([line.msg, line.hostname, line.pid], ['to a file', NAME, process.pid])
  return line
})
