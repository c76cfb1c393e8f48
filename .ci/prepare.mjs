// npm's `prepare` hook: builds only the package, for `npm ci`, `npm pack` and installs from a git URL.
// It is JavaScript because it runs before anything is compiled.
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'

/** @returns {boolean} */
function hasCompiler() {
  try {
    createRequire(import.meta.url).resolve('typescript/package.json')
    return true
  } catch {
    return false
  }
}

// A build starts by deleting dist/, which other processes may be using. npm also runs this hook where nobody asked for
// one: in `npx rollcall` inside a clone, in `npm ci --omit=dev`, and (npm 10) in `npm pack --ignore-scripts`.
const isIncidental = process.env.npm_command === 'exec' || process.env.npm_config_ignore_scripts === 'true'
if (existsSync('dist/src/index.js') && (isIncidental || !hasCompiler())) process.exit(0)

if (!hasCompiler()) {
  console.error('rollcall cannot be built without its development dependencies. Run `npm ci --include=dev` first.')
  process.exit(1)
}

// Standard output belongs to npm: scripts read the tarball's name from it.
const { status } = spawnSync('npm run build -- --package', {
  shell: true,
  stdio: ['ignore', process.stderr, process.stderr],
})
process.exit(status ?? 1)
