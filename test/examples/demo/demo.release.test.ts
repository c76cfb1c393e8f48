import { describe, expect, it } from 'vitest'
import { SCENE_NAMES } from '../../../examples/demo/settings.ts'
import { isRunning, LONGEST_MS, pidsIn, runDemo } from './run.ts'

/**
 * More than a run may take and have to wait for its turn, so that a run that takes too long is told as such. Where an overloaded
 * machine lets a member stand still for longer than a suspicion lasts, others rightly see something else: that gets another chance.
 */
const LIMIT = { timeout: 3 * LONGEST_MS, retry: 2 }

describe.concurrent('The demo', () => {
  it('plays eight scenes and shows that every process saw everything', LIMIT, async () => {
    const { exitCode, output, errors } = await runDemo()
    expect(errors).toBe('')
    const headings = [...output.matchAll(/^── (\d of \d: \w+|summary) ─+$/gm)].map((match) => match[1])
    expect(headings).toEqual([...SCENE_NAMES.map((name, index) => `${index + 1} of 8: ${name}`), 'summary'])
    expect(output.match(/✗/)).toBeNull()
    for (const scene of SCENE_NAMES) expect(output).toMatch(new RegExp(`^✓ ${scene} `, 'm'))
    expect(output.split('\n').filter((line) => line.length > 80)).toEqual([])
    const unwrapped = output.replaceAll(/\n {15}/g, ' ')
    const seen = [...unwrapped.matchAll(/✓ (api|web|jobs|mail|auth) +saw (.*), after/g)].map(([, who, what]) => `${who}: ${what}`)
    const byAllBut = (name: string, what: string): readonly string[] =>
      ['api', 'web', 'jobs', 'mail', 'auth'].filter((other) => other !== name).map((observer) => `${observer}: ${what}`)
    expect(seen).toEqual([
      'api: web, jobs, mail and auth join', 'web: api, jobs, mail and auth join', 'jobs: api, web, mail and auth join',
      'mail: api, web, jobs and auth join', 'auth: api, web, jobs and mail join',
      ...byAllBut('jobs', 'jobs become draining'),
      ...byAllBut('mail', 'mail become awake'),
      ...byAllBut('auth', 'auth leave (replaced) and a new instance of auth join'), 'auth: api, web, jobs and mail join',
      ...byAllBut('web', 'web leave (left)'),
      ...byAllBut('web', 'a new instance of web join'), 'web: api, jobs, mail and auth join',
      ...byAllBut('api', 'api become rotated'),
      ...byAllBut('web', 'web become busy and web become done'),
      ...byAllBut('jobs', 'jobs leave (failed)'),
    ])
    expect(output).not.toMatch(/leave +mail/)
    expect(output).toMatch(/^In the list of api at the end: api, auth, mail, web\.$/m)
    expect(output.trimEnd().split('\n').at(-1)).toBe('Every process saw everything.')
    expect(exitCode).toBe(0)
  })

  it('leaves no process behind, and colours nothing where no terminal is', LIMIT, async () => {
    const { output } = await runDemo({ sabotage: 'metadata', limitsMs: 'metadata=1' })
    const pids = pidsIn(output)
    expect(pids).toHaveLength(5)
    expect(pids.filter(isRunning)).toEqual([])
    expect(output).not.toContain('\u001b')
  })

  it('starts nothing when a setting is wrong, and says which', { ...LIMIT, retry: 0 }, async () => {
    const scene = await runDemo({ sabotage: 'jion' })
    const limit = await runDemo({ limitsMs: 'join=soon' })
    expect(scene).toMatchObject({ exitCode: 2, output: '', errors: expect.stringContaining('ROLLCALL_DEMO_SABOTAGE') })
    expect(limit).toMatchObject({ exitCode: 2, output: '', errors: expect.stringContaining('ROLLCALL_DEMO_LIMITS_MS') })
  })
})
