import { Socket } from 'node:net'

const listen = (socket) => socket.on('error', () => {})

/** It constructs its socket, as database clients do. */
export const client = {
  create: () => listen(new Socket()),
  open: (port) => client.create().connect(port, '127.0.0.1'),
}

export function fail() {
  void Promise.reject(new Error('a bug between runs'))
}

const BUGS = {
  rejection: () => void Promise.reject(new Error('a rejection')),
  tick: () =>
    process.nextTick(() => {
      throw new Error('a tick')
    }),
}

setInterval(() => client.open(9), 1300)
setTimeout(() => BUGS[process.env.BUG]?.(), 4700)
