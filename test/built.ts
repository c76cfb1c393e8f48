/** With `ROLLCALL_BUILT=1`, tests import the build in place of the sources. Node loads it, as it does for users. */
import { dirname, relative, resolve } from 'node:path'
import type { Plugin } from 'vitest/config'

export const USES_BUILD: boolean = process.env['ROLLCALL_BUILT'] === '1'

export const builtModules: Plugin = {
  name: 'built-modules',
  enforce: 'pre',
  config: () => ({ test: { server: { deps: { external: [/\/dist\/(?:src|sim)\//] } } } }),
  resolveId(id, importer = '') {
    const path = relative('.', resolve(dirname(importer), id))
    const isSource = id.startsWith('.') && /^(?:src|sim)[\\/].*\.ts$/.test(path)
    return isSource ? resolve('dist', path.replace(/ts$/, 'js')) : null
  },
}
