/** Compiles a user's program against the installed tarball of a version. */
import { join } from 'node:path'
import { afterAll } from 'vitest'
import { pack, Project, run } from '../package/packed.ts'
import { ROOT } from '../repository.ts'
import { LIMIT, rootOf, TSC, type Version } from './releases.ts'

const projects = new Map<Version, Promise<Project>>()

afterAll(async () => {
  for (const project of projects.values()) (await project)[Symbol.dispose]()
}, LIMIT.timeout)

/** Through a link, the compiler could name types by paths that an installed package does not offer. */
async function install(version: Version): Promise<Project> {
  const project = new Project()
  await project.install(await pack(project.folder, rootOf(version)))
  for (const name of ['@types/node', 'fast-check', 'vitest']) project.link(name)
  return project
}

function projectOf(version: Version): Promise<Project> {
  if (!projects.has(version)) projects.set(version, install(version))
  return projects.get(version)!
}

/** What the compiler reports when it checks the program and emits its declarations. */
export async function errorsIn(program: string, version: Version = 'current'): Promise<string> {
  const project = await projectOf(version)
  const compilerOptions = {
    rootDir: '.',
    outDir: 'out',
    emitDeclarationOnly: true,
    isolatedDeclarations: false,
    noUnusedLocals: false,
    skipLibCheck: true,
  }
  const config = { extends: join(ROOT, 'tsconfig.json'), compilerOptions, include: ['program.mts'] }
  project.write('program.mts', program)
  project.write('tsconfig.json', JSON.stringify(config))
  const { code, out, errors } = await run(project.folder, process.execPath, TSC)
  return code === 0 ? '' : `${out}${errors}exit code ${code}`
}
