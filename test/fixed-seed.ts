/**
 * Makes the quick and slow tests repeatable. In release tests and full runs, fast-check draws a new seed for each property, and
 * prints it if the property fails.
 */
import fc from 'fast-check'
import { expect } from 'vitest'
import { IS_FULL } from './full.ts'

if (!IS_FULL && !expect.getState().testPath?.endsWith('.release.test.ts')) fc.configureGlobal({ seed: 1 })
