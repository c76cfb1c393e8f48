/** Replaces the system's name resolution, so that no query leaves the process. */
import dns from 'node:dns/promises'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { vi } from 'vitest'
import { systemError } from '../cluster/fakes.ts'

export function mockNames(files: Record<string, string | Error> = {}) {
  const read = fs.readFileSync
  vi.stubEnv('LOCALDOMAIN', undefined).stubEnv('RES_OPTIONS', undefined)
  vi.spyOn(fs, 'readFileSync').mockImplementation((path, options) => {
    const name = /etc.(hosts|resolv\.conf)$/.exec(String(path))?.[1]
    const content = name === undefined ? read(path, options) : (files[name] ?? '')
    if (content instanceof Error) throw content
    return content
  })
  vi.spyOn(dns.Resolver.prototype, 'resolve6').mockRejectedValue(systemError('ENODATA'))
  const query = vi.spyOn(dns.Resolver.prototype, 'resolve4').mockResolvedValue(['127.0.0.1'])
  const lookup = vi.spyOn(dns, 'lookup').mockResolvedValue([{ address: '127.0.0.1' }] as never)
  syncBuiltinESMExports()
  return { lookup, query }
}

/** Immediates stay real, so that sockets are still read. */
export function mockClock(): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'performance', 'Date'] })
}

export function restoreSystem(): void {
  vi.useRealTimers().restoreAllMocks().unstubAllEnvs()
  syncBuiltinESMExports()
}
