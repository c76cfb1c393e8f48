/** Runs before each test file. The quick tests use no build. */
import { relative, sep } from 'node:path'
import { expect } from 'vitest'
import { checkBuildFor } from './fresh-build.ts'
import { ROOT } from './repository.ts'

const test = relative(ROOT, expect.getState().testPath!).replaceAll(sep, '/')
if (/\.(?:slow|release)\.test\.ts$/.test(test)) checkBuildFor(test)
