/** System errors as libuv numbers them and as `node:net` words them. */
import { getSystemErrorName } from 'node:util'
import type { Address } from '../../../src/protocol/types.ts'
import { constants } from '../private-parts.ts'
import { mainGlobal } from '../realms.ts'

export function errno(code: string): number {
  return constants.get(code) ?? -1
}

/** Makes a call to the simulated kernel, and returns 0 or the number of the system error that it threw. */
export function statusOf(call: () => void): number {
  try {
    call()
    return 0
  } catch (error) {
    const status = constants.get((error as NodeJS.ErrnoException).code ?? '')
    if (status === undefined) throw error
    return status
  }
}

/** Of Node's own realm: an emitter without a listener would wrap an error of Jest's sandbox in `ERR_UNHANDLED_ERROR`. */
export function streamError(syscall: 'read' | 'write', code: string): Error {
  return Object.assign(new mainGlobal.Error(`${syscall} ${code}`), { errno: errno(code), code, syscall })
}

export function addressError(syscall: 'bind' | 'connect', status: number, { host, port }: Address): Error {
  const code = getSystemErrorName(status)
  return Object.assign(new mainGlobal.Error(`${syscall} ${code} ${host}:${port}`), {
    errno: status,
    code,
    syscall,
    address: host,
    port,
  })
}
