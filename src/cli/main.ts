#!/usr/bin/env node
import { runInProcess } from './process.ts'
import { ROLLCALL } from './rollcall.ts'

await runInProcess(ROLLCALL, 'npx rollcall')
// A simulation loads the user's modules, which may keep the process alive.
if (process.argv[2] === 'sim') process.stdout.write('', () => process.exit())
