/** Runs before each test file. The quick tests use the build only with `ROLLCALL_BUILT=1`. */
import { relative, sep } from 'node:path'
import { expect } from 'vitest'
import { USES_BUILD } from './built.ts'
import { assertFreshBuild, checkBuildFor } from './fresh-build.ts'
import { ROOT } from './repository.ts'

const test = relative(ROOT, expect.getState().testPath!).replaceAll(sep, '/')
if (USES_BUILD) assertFreshBuild()
if (/\.(?:slow|release)\.test\.ts$/.test(test)) checkBuildFor(test)
