/** The commands of each build, with a member of the other build as their seed. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { expect, onTestFinished } from 'vitest'
import { missingFields } from './fields.ts'
import type { Fleet } from './fleet.ts'
import { cli, LAST_RELEASE, programOf, type Version } from './releases.ts'

/** `watch` must show a member of the other build that joins and leaves. */
async function expectWatchFollows(fleet: Fleet, version: Version, flags: string[], visitor: string, other: Version) {
  const watch = spawn(process.execPath, [programOf(version, 'rollcall'), 'watch', ...flags], {
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: 60_000,
  })
  onTestFinished(() => void watch.kill('SIGKILL'))
  const ended = once(watch, 'close')
  let text = ''
  watch.stdout.on('data', (chunk) => (text += chunk))
  async function printed(pattern: string) {
    while (!new RegExp(pattern).test(text)) {
      const hasEnded = await Promise.race([once(watch.stdout, 'data').then(() => false), ended])
      if (hasEnded) throw new Error(`watch of ${version} ended without printing ${pattern}:\n${text}`)
    }
  }
  await printed(`${fleet.members.length} members: `)
  const member = await fleet.start(visitor, other)
  await printed(`join +${visitor} `)
  await fleet.stop(member)
  await printed(`leave \\(left\\) +${visitor} `)
  watch.kill()
  await ended
}

/** Returns the JSON that the commands have printed. */
async function runCommands(fleet: Fleet, version: Version, other: Version, keyFile: string | undefined) {
  const seed = fleet.members.find((member) => fleet.versionOf(member) === other)!
  const flags = [seed.address, '--patience', '30s', ...(keyFile === undefined ? [] : ['--key-file', keyFile])]
  const json = async (...words: string[]) => JSON.parse(await cli(version, 'rollcall', ...words, ...flags, '--json'))
  const visitor = `visitor-of-${other}`
  await expectWatchFollows(fleet, version, flags, visitor, other)

  const members = await json('members')
  expect(members.members.map(({ name }) => name)).toEqual(fleet.members.map(({ name }) => name).toSorted())
  const why = await json('why', visitor)
  expect(why).toMatchObject({ cause: 'left' })
  const history = await json('history')
  expect(history.entries.flatMap(({ names }) => names)).toContain(visitor)
  const check = await json('check')
  expect(check.flatMap(({ findings }) => findings)).toContainEqual(
    expect.objectContaining({ about: 'list', state: 'good' }),
  )
  const keys = keyFile === undefined ? undefined : await json('keys', '--wait', '30s')
  if (keys !== undefined) expect(keys).toMatchObject({ ready: true, blockers: [] })
  return { members, why, check, keys }
}

/** Every command exits with 0 and reports the truth, and this build prints all JSON fields of the last release. */
export async function expectCommandsWork(fleet: Fleet, keyFile: string | undefined): Promise<void> {
  const before = await runCommands(fleet, LAST_RELEASE, 'current', keyFile)
  const now = await runCommands(fleet, 'current', LAST_RELEASE, keyFile)
  expect(missingFields(before, now)).toEqual([])
}
