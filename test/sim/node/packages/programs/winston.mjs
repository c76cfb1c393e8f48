import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { createLogger, format, transports } from 'winston'
import { exercise } from './exercise.mjs'

createLogger({
  format: format.combine(format.timestamp(), format.json()),
  transports: [new transports.Console(), new transports.File({ filename: '/data/log' })],
}).info('started')
await exercise(() => assert.match(readFileSync('/data/log', 'utf8'), /started/))
