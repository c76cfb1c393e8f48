// Bundles the script of a report's page from its sources, for the build and for the browser tests.
import { fileURLToPath } from 'node:url'
import { rolldown } from 'rolldown'

const ENTRY = fileURLToPath(new URL('../sim/report/page/main.ts', import.meta.url))

/** @returns {Promise<string>} Code that declares `show()`. */
export async function pageScript() {
  const build = await rolldown({
    input: ENTRY,
    platform: 'browser',
    tsconfig: false,
    // The page takes single functions from modules whose other imports need Node.
    external: /^node:/,
    treeshake: { moduleSideEffects: false },
  })
  const [{ code, imports }] = (await build.generate({ format: 'iife', name: 'show', minify: true })).output
  await build.close()
  if (imports.length > 0) throw new Error(`The report's page cannot import ${imports.join(', ')}.`)
  return code
}
