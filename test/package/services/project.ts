/** What a user does in the folder of a service. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Installation } from '../installation.ts'

/** Runs a shell command on this Node, in a network namespace that has only loopback. */
export async function offline(project: Installation, command: string): Promise<void> {
  const path = [join(project.folder, 'node_modules/.bin'), dirname(process.execPath), process.env['PATH']].join(':')
  const env = [
    `PATH=${path}`,
    'CI=1',
    'NEXT_TELEMETRY_DISABLED=1',
    `XDG_CONFIG_HOME=${join(project.folder, '.config')}`,
  ]
  await project.run('unshare', '--net', 'env', ...env, 'sh', '-ec', `exec >&2; ip link set lo up; ${command}`)
}

/** Puts `text` behind the first `anchor` of a generated file. An empty anchor is its start. */
export function insert(project: Installation, path: string, anchor: string, text: string): void {
  const file = join(project.folder, path)
  const source = readFileSync(file, 'utf8')
  assert.ok(source.includes(anchor), `${path} lacks "${anchor}"`)
  writeFileSync(file, source.replace(anchor, anchor + text))
}
