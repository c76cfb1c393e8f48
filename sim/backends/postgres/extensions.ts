/** Finds the modules of the option `extensions`. */
import { readdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { printed } from '../../../src/input/checks.ts'
import { SimulationError } from '../../kernel/errors.ts'
import { findPackage, type Requirement } from '../packages.ts'
import type { ServerConfig } from './config.ts'

const PGVECTOR: Requirement = { name: '@electric-sql/pglite-pgvector', version: '0.2.0', accepts: /^0\.[12]\./ }
const BUILT_IN = 'plpgsql'

/** `directory` is PGlite's. Like {@link findPackage}, it must be called before the first `await`. */
export function findExtensions(names: readonly string[], directory: string): ServerConfig['extensions'] {
  const contrib = join(directory, 'dist/contrib')
  const bundled = readdirSync(contrib).flatMap((file) => (file.endsWith('.js') ? [basename(file, '.js')] : []))

  function find(name: string): readonly [string, string] {
    if (name === 'vector') return [name, join(findPackage('postgres', PGVECTOR).directory, 'dist/index.js')]
    const exported = name.replaceAll('-', '_')
    if (bundled.includes(exported)) return [exported, join(contrib, `${exported}.js`)]
    const available = [...bundled, 'vector'].join(', ').replace('uuid_ossp', 'uuid-ossp')
    throw new SimulationError(
      'SIMULATION_OPTIONS',
      `postgres() has no extension ${printed(name)}. Its option extensions takes these: ${available}.`,
    )
  }

  return Object.fromEntries(
    names
      .filter((name) => name !== BUILT_IN)
      .toSorted()
      .map(find),
  )
}
