// A stand-in for Redis, with one list and the commands of one mutex.
import { createServer } from 'node:net'
import Parser from 'redis-parser'

export const list = []
let lock = { owner: undefined, untilMs: 0 }

const holder = () => (lock.untilMs > performance.now() ? lock.owner : undefined)

function hold(owner, forMs) {
  lock = { owner, untilMs: performance.now() + Number(forMs) }
}

const commands = {
  info: () => '+loading:0',
  rpush: (_key, value) => `:${list.push(value)}`,
  set(_key, owner, _px, forMs) {
    if (holder() !== undefined) return '$-1'
    hold(owner, forMs)
    return '+OK'
  },
  evalsha: () => '-NOSCRIPT No matching script',
  // The mutex has two scripts: one extends the lock, and the other releases it.
  eval(script, _count, _key, owner, forMs) {
    if (holder() !== owner) return ':0'
    hold(owner, /pexpire/i.test(script) ? forMs : 0)
    return ':1'
  },
}

createServer({ noDelay: true }, (socket) => {
  const parser = new Parser({
    returnReply: ([name, ...args]) => socket.write(`${commands[name.toLowerCase()]?.(...args) ?? '+OK'}\r\n`),
    returnError: (error) => socket.destroy(error),
  })
  socket.on('data', (bytes) => parser.execute(bytes)).on('error', () => {})
}).listen(6379)
