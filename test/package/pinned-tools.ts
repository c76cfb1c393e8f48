/** Other versions of Node and of its tools than those that run the tests. npx or npm fetches them. */
import { dirname } from 'node:path'
import { output, Project } from './packed.ts'

export const NODE_20 = `node-linux-${process.arch}@20.20.2`
export const NODE_24 = `node-linux-${process.arch}@24.24.0`

/** What a new project gets today. Updating these is a step of every release. */
export const CURRENT = {
  npm: '12.2.3',
  pnpm: '12.31.0',
  '@yarnpkg/cli-dist': '4.19.0',
  bun: '1.5.0',
  'fast-check': '5.0.1',
  vitest: '5.1.2',
  // Yarn does not install this peer of Vitest by itself.
  vite: '8.4.6',
  typescript: '7.1.2',
} as const

/** The types of {@link NODE_24}. */
export const NODE_TYPES = '24.19.5'

/** The package's name with its pinned version, as npm and npx take it. */
export function current(name: keyof typeof CURRENT): string {
  return `${name}@${CURRENT[name]}`
}

/** An argument for `env` that provides Node 24 and every current package manager. */
export function pathWithManagers(): Promise<string> {
  return pathWith(NODE_24, ...(['npm', 'pnpm', '@yarnpkg/cli-dist', 'bun'] as const).map(current))
}

/** An argument for `env` that puts the packages' commands first. A command run by npx would inherit npx's settings. */
export async function pathWith(node: string, ...others: string[]): Promise<string> {
  using project = new Project()
  const packages = [node, ...others].map((name) => `--package=${name}`)
  const found = await output(project.folder, 'npx', '--yes', ...packages, '--call', 'command -v node')
  return `PATH=${dirname(found.trim())}:${process.env['PATH']}`
}
