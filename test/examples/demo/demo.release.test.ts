import { describe, expect, it } from 'vitest'
import { SCENE_NAMES } from '../../../examples/demo/settings.ts'
import { isRunning, LONGEST_MS, pidsIn, runDemo } from './run.ts'

/**
 * More than a run may take and have to wait for its turn, so that a run that takes too long is told as such. Where an overloaded
 * machine lets a member stand still for longer than a suspicion lasts, others rightly see something else: that gets another chance.
 */
const LIMIT = { timeout: 3 * LONGEST_MS, retry: 2 }

/** `npm run demo` announces three scripts first, in four lines each. */
const LINES_OF_NPM = 12

describe.concurrent('The demo', () => {
  it('shows one member’s view of nine scenes in 80 lines, and ends with a simulated partition', LIMIT, async () => {
    const { exitCode, output, errors } = await runDemo()
    expect([exitCode, errors], output).toEqual([0, ''])
    const lines = output.trimEnd().split('\n')
    expect(lines.length).toBeLessThanOrEqual(80 - LINES_OF_NPM)
    expect(lines.filter((line) => line.length > 80)).toEqual([])
    const scenes = output.split(/^── \d of 9: /m).slice(1)
    expect(scenes.map((text) => [text.split(' ')[0], text.match(/[✓✗]/g)])).toEqual(
      SCENE_NAMES.map((name) => [name, ['✓']]),
    )
    const changes = scenes.map((text) =>
      [...text.matchAll(/ s {2}(join|leave|update) +(\w+)/g)]
        .map(([, type, name]) => `${type} ${name}`)
        .sort()
        .join(', '),
    )
    expect(changes).toEqual([
      'join auth, join jobs, join mail, join web',
      'update jobs',
      'update mail',
      'update web, update web',
      'update mail',
      'join auth, leave auth',
      'leave web',
      'leave jobs',
      'join auth, join mail, leave auth, leave mail',
    ])
    expect(lines.at(-1)).toMatch(/^All 9 scenes passed\./)
  })

  it('passes although a process takes longer to start than a scene may wait', LIMIT, async () => {
    const { exitCode, output, errors } = await runDemo({ loadMs: 5000, limitsMs: 'join=4000,restart=4000' })
    expect([exitCode, errors], output).toEqual([0, ''])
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
