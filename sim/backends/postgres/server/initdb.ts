/** A real process that prints the image of an empty database. Its argument is the time, and its output the same every time. */
import crypto from 'node:crypto'
import { configOf } from '../config.ts'
import { Engine } from './engine.ts'
import { REPLACE_FUNCTIONS } from './functions.ts'

Date.now = () => Number(process.argv[2])
Object.assign(crypto, { randomFillSync: (bytes: Uint8Array) => bytes.fill(1) })

const engine = await Engine.start(configOf(process.env))
// Every run loads the image, of which these would be two thirds.
for (const name of ['template0', 'template1']) {
  engine.query(`ALTER DATABASE ${name} IS_TEMPLATE false`)
  engine.query(`DROP DATABASE ${name}`)
}
engine.query(REPLACE_FUNCTIONS)
process.stdout.write(await engine.shutDown(), () => process.exit(0))
