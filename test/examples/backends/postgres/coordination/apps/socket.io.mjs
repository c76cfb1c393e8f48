import { createAdapter } from '@socket.io/postgres-adapter'
import { Server } from 'socket.io'
import { ignore, NAME, newPool } from './common.mjs'

const io = new Server()
const sizes = []

export function start() {
  io.adapter(createAdapter(newPool(), { errorHandler: ignore }))
  io.on('text', (text) => sizes.push(text.length))
  io.on('who', (reply) => reply(NAME))
}

export const send = (size) => io.serverSideEmit('text', 'x'.repeat(size))
export const who = () => io.serverSideEmitWithAck('who')
export const received = () => sizes
