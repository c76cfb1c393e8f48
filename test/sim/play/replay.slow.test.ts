import { execSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, normalize } from 'node:path'
import { describe, expect, it } from 'vitest'
import { entryFileArguments } from '../../../sim/cli/entry-file.ts'
import { SIMULATOR } from '../../../sim/cli/program.ts'
import { runProgram } from '../../../src/cli/program.ts'
import { replayCommand, scenarioFile, scenarioText } from '../../../sim/scenario/parse.ts'
import { play } from '../../../sim/play/play.ts'
import type { Scenario } from '../../../sim/scenario/scenario.ts'
import { fakeConsole } from '../cli/support.ts'

const SCENARIO: Scenario = { seed: 7, members: 3, steps: [{ atMs: 2000, do: 'restart', host: 'm1' }] }

/** What a program gets from the platform's shell: sh or cmd.exe. */
function wordsFromShell(words: string): readonly string[] {
  return JSON.parse(execSync(`"${process.execPath}" -p "JSON.stringify(process.argv.slice(1))" -- ${words}`, { encoding: 'utf8' }))
}

describe('The command that plays a scenario again', () => {
  it('does, to the same trace hash, from the file that the scenario was written to', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'rollcall-replay-'))
    try {
      const file = join(folder, scenarioFile(SCENARIO))
      writeFileSync(file, scenarioText(SCENARIO))
      const [program, name, ...words] = wordsFromShell(replayCommand(SCENARIO, file))
      const console = fakeConsole()
      expect([program, name]).toEqual(['npx', 'rollcall-sim'])
      expect(await runProgram(SIMULATOR, words, console)).toBe('passed')
      expect(console.written.output).toContain((await play(SCENARIO)).traceHash)
    } finally {
      rmSync(folder, { recursive: true })
    }
  })

  it('names the file by the seed, and keeps it from being read as an option', () => {
    expect(replayCommand(SCENARIO)).toBe('npx rollcall-sim run --scenario rollcall-seed-7.json')
    expect(replayCommand(SCENARIO, '--a.json', 'npm run sim --')).toBe('npm run sim -- run --scenario ./--a.json')
  })

  it.each(['my files/a.json', '$(date).json', '`date`.json', "it's.json", String.raw`a\b.json`, '"a".json', '*.json', '-a.json', 'a;b.json'])('reaches the program through a shell as %j', (file) => {
    const words = wordsFromShell(replayCommand(SCENARIO, file, ''))
    expect(words.slice(0, 2)).toEqual(['run', '--scenario'])
    expect(normalize(words[2] ?? '')).toBe(normalize(file))
    expect(words).toHaveLength(3)
  })

  it('passes on the arguments and variables of a program unchanged', () => {
    const args = ['', '{name}', 'a b', '{"a": "b & c"}', 'C:\\a b\\', 'a\\"b', 'a^b|c', '5%', '%PATH%', '%OS% and %OS%', '$HOME']
    const command = entryFileArguments({ file: 'a.js', env: ['@m0,m1:ROLE=a'], args })
    expect(wordsFromShell(command)).toEqual(['--program', 'a.js', '--env', '@m0,m1:ROLE=a', ...args.map((arg) => `--arg=${arg}`)])
  })
})
