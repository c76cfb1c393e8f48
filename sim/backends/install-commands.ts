/** The commands that install a package with the project's own package manager. */
import { existsSync } from 'node:fs'
import { join, relative } from 'node:path'

export interface Installable {
  readonly name: string
  /** The tested version. */
  readonly version: string
  /** Optional peers that the backend does not load. Unless they are overridden, npm refuses other versions of them. */
  readonly unusedPeers?: readonly string[]
}

const NPM = 'npm install --save-dev --save-exact'

const BY_LOCK_FILE: Readonly<Record<string, string>> = {
  'pnpm-lock.yaml': 'pnpm add --save-dev --save-exact',
  'yarn.lock': 'yarn add --dev --exact',
  'bun.lock': 'bun add --dev --exact',
  'package-lock.json': NPM,
}

/** `directories` are the project and its ancestors, nearest first. */
export function installCommands(
  { name, version, unusedPeers = [] }: Installable,
  directories: readonly string[],
): readonly string[] {
  const [project = '.'] = directories
  const root = directories.find((directory) => commandIn(directory) !== undefined) ?? project
  const command = commandIn(root) ?? NPM
  const flag = command.startsWith('pnpm') && existsSync(join(project, 'pnpm-workspace.yaml')) ? ' --workspace-root' : ''
  const install = `${command}${flag} ${name}@${version}`
  if (command !== NPM || unusedPeers.length === 0) return [install]
  // npm reads overrides only at the root of a workspace, and ignores the range `*` in them.
  const prefix = root === project ? '' : ` --prefix ${relative(project, root)}`
  return [`npm pkg set${prefix} ${unusedPeers.map((peer) => `"overrides.${name}.${peer}=>=1"`).join(' ')}`, install]
}

function commandIn(directory: string): string | undefined {
  return Object.entries(BY_LOCK_FILE).find(([file]) => existsSync(join(directory, file)))?.[1]
}
