/** A user's project after an upgrade: the examples of the last release, with this build installed as `rollcall`. */
import { spawn } from 'node:child_process'
import { EventEmitter, once } from 'node:events'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { ROOT } from '../repository.ts'
import { applySteps, BROKEN_EXAMPLES } from './breaks.ts'
import { extract, LAST_RELEASE, TSC } from './builds.ts'
import { outputSync } from './store.ts'

/** Applies the upgrade steps to the examples, and compiles them. */
export function createUpgradedProject(project: string): void {
  extract(LAST_RELEASE, project, 'examples', 'tsconfig.json')
  applySteps(project, BROKEN_EXAMPLES)
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }')
  mkdirSync(join(project, 'node_modules'))
  symlinkSync(ROOT, join(project, 'node_modules/rollcall'), 'junction')
  for (const name of ['@types', 'fast-check', 'vitest']) {
    symlinkSync(join(ROOT, 'node_modules', name), join(project, 'node_modules', name), 'junction')
  }
  outputSync(project, process.execPath, TSC, '--noCheck')
}

/** Starts an example that runs until it is stopped, at the latest when the test ends. */
export function startExample(project: string, line: string, env: Record<string, string> = {}) {
  const child = spawn(process.execPath, line.split(' '), { cwd: join(project, 'dist/examples'), env })
  const closed = once(child, 'close')
  const progress = new EventEmitter()
  let text = ''
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => progress.emit('text', (text += chunk)))
  onTestFinished(() => void child.kill('SIGKILL'))
  return {
    async prints(expected: string): Promise<void> {
      while (!text.includes(expected)) {
        const ended = await Promise.race([once(progress, 'text').then(() => false), closed])
        if (ended) throw new Error(`${line} ended without printing "${expected}":\n${text}`)
      }
    },
    /** Resolves with the exit code, or with the signal that has ended it. */
    async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | string> {
      child.kill(signal)
      const [code, endedBy] = await closed
      return code ?? endedBy
    },
  }
}
