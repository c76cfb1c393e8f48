/** A NestJS service with a member, which exits gracefully. */
import { Controller, Get, Module } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { Cluster } from 'rollcall'

const cluster = new Cluster({ name: process.env.NAME, seeds: 'm0,m1' })

class Names {
  name() {
    return process.env.NAME
  }
}
Reflect.decorate([Get()], Names.prototype, 'name', Object.getOwnPropertyDescriptor(Names.prototype, 'name'))
Reflect.decorate([Controller()], Names)
function Root() {}
Reflect.decorate([Module({ controllers: [Names] })], Root)

const app = await NestFactory.create(Root)
const server = await app.listen(8080)
process.on('SIGTERM', async () => {
  await cluster.leave()
  server.close(() => process.exit(0))
})
await cluster.start()
