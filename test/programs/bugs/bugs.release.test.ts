import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { SERVICES, showsBug } from './services.ts'

const reportDirectory = mkdtempSync(join(tmpdir(), 'rollcall-bugs-'))
afterAll(() => rmSync(reportDirectory, { recursive: true, force: true }))

it.each(SERVICES)('The scenario of $name fails with the bug, and passes without', async ({ options, proof }) => {
  const fails = (buggy) => showsBug({ ...options(buggy), replay: proof, reportDirectory })
  expect([await fails(true), await fails(false)]).toEqual([true, false])
})
