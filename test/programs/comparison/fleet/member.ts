/** A member of any build of rollcall: `node member.js FOLDER OPTIONS`. Prints its events and warnings. */
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as Rollcall from '../../../../src/index.ts'

const [folder = '', options = ''] = process.argv.slice(2)
const { Cluster }: typeof Rollcall = await import(pathToFileURL(resolve(folder, 'dist/src/index.js')).href)
const print = (line: string): void => void process.stdout.write(`${line}\n`)

const config = JSON.parse(options)
const cluster = new Cluster(config)
cluster.on('join', ({ name }) => print(`join: ${name}`))
cluster.on('leave', ({ name }) => print(`leave: ${name}`))
cluster.on('warning', ({ code, message }) => print(`[WARN] ${code} ${message}`))
await cluster.start()
print(`join: ${config.name}`)
