import type { Socket } from 'node:net'
import type { Native } from './native.ts'

interface SimulatedHandle {
  setKeepAlive(enable: boolean, ...idleIntervalAndCount: number[]): void
}

/** A setting of 0 stands for Linux's default. */
const DEFAULTS = { tcp_keepalives_idle: 7200, tcp_keepalives_interval: 75, tcp_keepalives_count: 9 }

/** Applies the settings in force. `socket.setKeepAlive()` takes only the first on Node 26.0. */
export function setKeepAlive(socket: Socket, native: Native): void {
  const values = Object.entries(DEFAULTS).map(([name, byDefault]) => Number(native.setting(name)) || byDefault)
  const handle = Reflect.get(socket, '_handle') as SimulatedHandle | null
  handle?.setKeepAlive(true, ...values)
}
