import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'

it('on a Node whose HTTP/2 has other private parts, only HTTP/2 is refused', () => {
  const program = `
    import http2 from 'node:http2'
    import https from 'node:https'
    const { getOwnPropertySymbols } = Object
    Object.getOwnPropertySymbols = (holder) => getOwnPropertySymbols(holder).filter((key) => key.description !== 'init')
    await import('rollcall/sim/node')
    const { Simulation } = await import('rollcall/sim')
    const service = () => https.createServer((_, response) => response.end('ok')).listen(443)
    const sim = new Simulation({ seed: 1, members: 2, service })
    await sim.run(100)
    console.log(await sim.call('m0', async () => (await fetch('https://m1')).text()))
    await sim.call('m0', () => http2.createServer()).catch(({ message }) => console.log(message))`
  const printed = execFileSync(process.execPath, ['--input-type=module', '--eval', program], { encoding: 'utf8' })
  expect(printed).toMatch(/^ok\nm0 used HTTP\/2, which cannot be simulated; .*the symbol init is missing.*HTTP\/1\.1/)
})
