import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'

it('Importing rollcall/sim/node opens no socket and looks up no name', () => {
  const program = `
    import { createHook } from 'node:async_hooks'
    const types = new Set()
    createHook({ init: (_, type) => types.add(type) }).enable()
    await import('rollcall/sim/node')
    console.log([...types].join())`
  const types = execFileSync(process.execPath, ['--input-type=module', '--eval', program], { encoding: 'utf8' })
  expect(types).toContain('PROMISE')
  expect(types).not.toMatch(/TCP|UDP|GETADDRINFO|QUERY/)
})
