import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { KEYS } from '../features/topics/support.ts'
import { Fleet } from './fleet.ts'
import { cli, LAST_RELEASE, LIMIT, temporaryFolder } from './releases.ts'

const folder = temporaryFolder()
const POLL = { timeout: 60_000 }

/** Blocks the member's event loop until the returned function is called. */
function block(member) {
  const file = join(folder, `${member.port}`)
  const blocked = member.run((_, path) => {
    const { existsSync, rmSync } = process.getBuiltinModule('node:fs')
    while (!existsSync(path)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20)
    rmSync(path)
  }, file)
  return () => {
    writeFileSync(file, '')
    return blocked
  }
}

it.each(KEYS)(
  `Members of ${LAST_RELEASE} and this build see a peer become busy, hang and return, %s`,
  LIMIT,
  async (_title, options) => {
    const fleet = new Fleet(options)
    const peers = [await fleet.start('old', LAST_RELEASE), await fleet.start('new', 'current')]
    const worker = await fleet.start('worker', 'current', { thread: true, hungAfterMs: 3000 })
    await fleet.runAll(({ cluster, state }) => {
      const log = (state.log = [])
      for (const type of ['join', 'update', 'leave']) cluster.on(type, (member) => log.push(`${type} ${member.state}`))
      cluster.on('warning', ({ code }) => log.push(code))
    })
    const resume = block(worker)
    for (const peer of peers) {
      await expect
        .poll(() => peer.run(({ cluster }) => cluster.departed()), POLL)
        .toMatchObject([{ reason: 'failed', saidSo: true }])
    }
    await resume()
    await fleet.converged()
    expect(await peers[1].run(({ cluster }) => cluster.history())).toContainEqual(
      expect.objectContaining({ name: 'worker', cause: 'hung' }),
    )
    expect(await peers[0].run(({ cluster }) => cluster.ask('worker', 1))).toEqual({ echo: 1 })
    expect(await fleet.runAll(({ state }) => state.log)).toEqual([
      ['update alive', 'leave failed', 'join alive'],
      ['update alive', 'leave failed', 'join alive'],
      ['ROLLCALL_REMOVED'],
    ])
  },
)

it(`The command line shows busy and hung members from the list of a member of ${LAST_RELEASE}`, LIMIT, async () => {
  const fleet = new Fleet()
  const { address } = await fleet.start('old', LAST_RELEASE)
  const slow = await fleet.start('slow', 'current', { thread: true, hungAfterMs: LIMIT.timeout })
  const stuck = await fleet.start('stuck', 'current', { thread: true, hungAfterMs: 2000 })
  const resumes = [block(slow), block(stuck)]
  const members = (...flags) => cli('current', 'rollcall', 'members', address, ...flags)
  await expect.poll(() => members(), POLL).toMatch(/slow .* alive,busy [^]*stuck .* hung/)
  expect(JSON.parse(await members('--json'))).toMatchObject({
    members: [{ name: 'old' }, { name: 'slow', state: 'alive', busy: true }],
    failed: [{ name: 'stuck', saidSo: true, hung: true }],
  })
  await Promise.all(resumes.map((resume) => resume()))
})
