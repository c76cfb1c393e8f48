/** The tools that users have. npx or npm fetches them. */
import { output, Project } from './packed.ts'

/** What a new project gets today. Updating these is a step of every release. */
export const CURRENT = {
  npm: '12.2.3',
  pnpm: '12.32.0',
  '@yarnpkg/cli-dist': '4.19.0',
  bun: '1.5.0',
  'fast-check': '5.0.1',
  vitest: '5.1.2',
  // Yarn does not install this peer of Vitest by itself.
  vite: '8.4.6',
  typescript: '7.1.2',
  '@types/node': '26.6.13',
  tsx: '4.23.18',
  deno: '2.9.11',
} as const

/** The package's name with its pinned version, as npm and npx take it. */
export function current(name: keyof typeof CURRENT): string {
  return `${name}@${CURRENT[name]}`
}

/** An argument for `env` that provides every current package manager. */
export function pathWithManagers(): Promise<string> {
  return pathWith(...(['npm', 'pnpm', '@yarnpkg/cli-dist', 'bun'] as const).map(current))
}

/** An argument for `env` that puts the packages' commands first. A command run by npx would inherit npx's settings. */
export async function pathWith(...names: string[]): Promise<string> {
  using project = new Project()
  const packages = names.map((name) => `--package=${name}`)
  const path = await output(project.folder, 'npx', '--yes', ...packages, '--call', 'printenv PATH')
  return `PATH=${path.split(':').find((folder) => folder.includes('_npx'))}:${process.env['PATH']}`
}
