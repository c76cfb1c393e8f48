import assert from 'node:assert/strict'
import { Controller, Get, Module } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { exercise, NAME, PEER, PEER_URL, PORT } from './exercise.mjs'

class Names {
  name() {
    return NAME
  }
}
Reflect.decorate([Get()], Names.prototype, 'name', Object.getOwnPropertyDescriptor(Names.prototype, 'name'))
Reflect.decorate([Controller()], Names)
function Root() {}
Reflect.decorate([Module({ controllers: [Names] })], Root)

const app = await NestFactory.create(Root)
await app.enableShutdownHooks().listen(PORT)
await exercise(async () => assert.equal(await (await fetch(PEER_URL)).text(), PEER))
