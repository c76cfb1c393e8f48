/** Key rotation and `rollcall keys`, in real processes. */
import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { ROOT } from '../repository.ts'
import { Fleet } from './fleet.ts'
import { LAST_RELEASE, LIMIT } from './releases.ts'

const [OLD, NEW] = [0, 1].map(() => randomBytes(32).toString('base64'))

function operator() {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-keys-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const keyFile = join(folder, 'rollcall.key')
  const publish = (...keys: string[]) => {
    writeFileSync(`${keyFile}.new`, keys.join('\n'))
    renameSync(`${keyFile}.new`, keyFile)
  }
  const keys = (...words: string[]) =>
    new Promise((resolve) => {
      const args = [join(ROOT, 'dist/src/cli/main.js'), 'keys', '--json', '--key-file', keyFile, ...words]
      execFile(process.execPath, args, (error, output) =>
        resolve({ code: error?.code ?? 0, ...JSON.parse(output || '{}') }),
      )
    })
  publish(OLD)
  return { keyFile, publish, keys }
}

it('Five processes rotate a key through a file under load, with one frozen during a step', LIMIT, async () => {
  const { keyFile, publish, keys } = operator()
  const fleet = new Fleet({ keyFile })
  const names = ['a', 'b', 'c', 'd']
  for (const name of names) await fleet.start(name, 'current', { thread: name === 'b' })
  const running = fleet.members
  const seed = running[0].address
  const frozen = await fleet.start('frozen', 'current')
  await fleet.runAll(({ cluster, state }) => {
    const suspected: string[] = (state['suspected'] = [])
    cluster.on('suspect', ({ name }) => name !== 'frozen' && suspected.push(name))
    let sent = 0
    state['load'] = setInterval(() => {
      state['sent'] = ++sent
      for (const { name } of cluster.peers()) cluster.send(name, sent)
    }, 20)
  })

  publish(OLD, NEW)
  expect(await keys(seed, '--wait', '30s', '--members', '5')).toMatchObject({ code: 0 })
  frozen.signal('SIGSTOP')
  publish(NEW, OLD)
  expect(await keys(seed, '--wait', '30s', '--ignore', 'frozen')).toMatchObject({ code: 0 })
  await running[0].run(({ cluster }) => cluster.waitFor((members) => members.length === 4))
  expect(await keys(seed, '--wait', '0')).toMatchObject({
    code: 3,
    safeSteps: [],
    blockers: [{ name: 'frozen', reason: 'failed' }],
  })
  // Going on regardless is the harder case: nobody accepts the key that it wakes up with.
  publish(NEW)
  expect(await keys(seed, '--wait', '30s', '--ignore', 'frozen')).toMatchObject({ code: 0 })
  frozen.signal('SIGCONT')
  expect(await keys(seed, '--wait', '30s', '--members', '5')).toMatchObject({ code: 0, safeSteps: ['add'] })
  await fleet.converged()

  const sent = await fleet.runAll(({ state }) => {
    clearInterval(state['load'] as NodeJS.Timeout)
    return state['sent'] as number
  })
  for (const receiver of running) {
    expect(await receiver.run(({ state }) => state['suspected'])).toEqual([])
    for (const [index, sender] of names.entries()) {
      if (sender === receiver.name) continue
      const received = () =>
        receiver.run(
          ({ messages }, name) => messages.filter(({ from }) => from === name).map(({ data }) => data),
          sender,
        )
      expect(sent[index]).toBeGreaterThan(500)
      await expect.poll(received, { timeout: 10_000 }).toEqual(Array.from({ length: sent[index] }, (_, at) => at + 1))
    }
  }
})

it(`rollcall keys follows a rotation beside ${LAST_RELEASE}, which causes no update event`, LIMIT, async () => {
  const { publish, keys } = operator()
  const fleet = new Fleet({ keys: [OLD] })
  const { address } = await fleet.start('old', LAST_RELEASE)
  await fleet.start('x'.repeat(96), 'current', { metadata: 'x'.repeat(509) })
  await fleet.runAll(({ cluster, state }) => void cluster.on('update', () => (state['updated'] = true)))
  expect(await keys(address)).toMatchObject({ code: 0, ready: true, blockers: [] })
  publish(NEW, OLD)
  expect(await keys(address)).toMatchObject({ ready: false, incompatible: ['old', 'x'.repeat(96)] })
  for (const [call, key, file] of [
    ['add', NEW, [OLD, NEW]],
    ['use', NEW, [NEW, OLD]],
    ['remove', OLD, [NEW]],
  ] as const) {
    publish(...file)
    expect(await keys(address, '--wait', '0')).toMatchObject({
      code: 3,
      blockers: [{ reason: 'keys' }, { reason: 'keys' }],
      incompatible: [],
    })
    await fleet.runAll(({ cluster }, method, argument) => cluster.keys[method](argument), call, key)
    expect(await keys(address, '--wait', '20s')).toMatchObject({ code: 0, ready: true })
  }
  expect(await fleet.runAll(({ state, leaves }) => [state, leaves])).toEqual([
    [{}, []],
    [{}, []],
  ])
  publish(OLD)
  expect(await keys(address, '--patience', '200ms')).toEqual({ code: 1 })
})
