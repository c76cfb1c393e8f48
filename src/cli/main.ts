#!/usr/bin/env node
import { runInProcess } from './process.ts'
import { ROLLCALL } from './rollcall.ts'

const isSimulator = process.argv[2] === 'sim'
// An operator may paste a command outside a project, where npx would fetch any package of this name.
await runInProcess(ROLLCALL, isSimulator ? 'npx rollcall' : 'npx --no-install rollcall')
// A simulation loads the user's modules, which may keep the process alive.
if (isSimulator) process.stdout.write('', () => process.exit())
