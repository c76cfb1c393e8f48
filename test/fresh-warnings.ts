/** The simulator gives a warning once in a process, and tests share their processes. So each test starts as if none had been given. */
import { beforeEach } from 'vitest'
import { forgetWarnings } from '../sim/kernel/warnings.ts'

beforeEach(forgetWarnings)
