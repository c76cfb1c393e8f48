/** Other versions of Node and npm than those that run the tests. npx fetches them. */
import { dirname } from 'node:path'
import { output, Project } from './packed.ts'

export const NODE_20 = `node-linux-${process.arch}@20.20.2`
export const NODE_24 = `node-linux-${process.arch}@24.24.0`
export const NPM_12 = 'npm@12.2.3'

/** An argument for `env` that puts the packages' commands first. A command run by npx would inherit npx's settings. */
export async function pathWith(node: string, ...others: string[]): Promise<string> {
  using project = new Project()
  const packages = [node, ...others].map((name) => `--package=${name}`)
  const found = await output(project.folder, 'npx', '--yes', ...packages, '--call', 'command -v node')
  return `PATH=${dirname(found.trim())}:${process.env['PATH']}`
}
