/**
 * Runs real loggers, file utilities and native databases on the writable layer. It installs them in a temporary folder.
 *
 *     node dist/test/sim/node/fs/packages/main.js
 */
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { output, pack, Project } from '../../../../package/packed.ts'
import { ROOT } from '../../../../repository.ts'

const PACKAGES = [
  'better-sqlite3@13.3.0',
  'chokidar@6.0.1',
  'classic-level@3.0.0',
  'fs-extra@11.4.1',
  'libsql@0.5.29',
  'lmdb@3.5.12',
  'pino@10.4.0',
  'pino-pretty@13.2.0',
  'winston@3.19.0',
  'winston-daily-rotate-file@5.0.0',
  'write-file-atomic@8.0.0',
]

using project = new Project()
const { file } = await pack(project.folder)
await output(project.folder, 'npm', 'install', '--prefer-offline', '--ignore-scripts', '--no-audit', file, ...PACKAGES)
copyFileSync(join(ROOT, 'test/sim/node/fs/packages/check.mjs'), join(project.folder, 'check.mjs'))
console.log(await output(project.folder, process.execPath, '--no-warnings', 'check.mjs'))
