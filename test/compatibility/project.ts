/** A user's project after an upgrade: the unchanged examples of a release, with this build installed as `rollcall`. */
import { spawn } from 'node:child_process'
import { EventEmitter, once } from 'node:events'
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { ROOT } from '../repository.ts'
import { type Release, rootOf } from './builds.ts'

export function createUpgradedProject(release: Release, project: string): void {
  for (const path of ['examples', 'dist/examples', 'tsconfig.json']) {
    cpSync(join(rootOf(release), path), join(project, path), { recursive: true })
  }
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }')
  mkdirSync(join(project, 'node_modules'))
  symlinkSync(ROOT, join(project, 'node_modules/rollcall'), 'junction')
  for (const name of ['@types', 'fast-check', 'vitest']) {
    symlinkSync(join(ROOT, 'node_modules', name), join(project, 'node_modules', name), 'junction')
  }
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
    /** Resolves with the exit code. */
    async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
      child.kill(signal)
      return (await closed)[0]
    },
  }
}
