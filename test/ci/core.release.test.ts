import { cpSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { run } from '../package/packed.ts'
import { ROOT } from '../repository.ts'

const CORE = ['cluster', 'net', 'runtime', 'wire', 'input', 'protocol', 'errors.ts']

// The fence sees imports, but not a type that only a feature's declaration merging completes.
it('The core type-checks without the features, the API and the command', async () => {
  const copy = mkdtempSync(join(tmpdir(), 'rollcall-core-'))
  onTestFinished(() => rmSync(copy, { recursive: true }))
  for (const path of ['package.json', 'tsconfig.json', ...CORE.map((entry) => `src/${entry}`)])
    cpSync(join(ROOT, path), join(copy, path), { recursive: true })
  symlinkSync(join(ROOT, 'node_modules'), join(copy, 'node_modules'))
  const tsc = join(ROOT, 'node_modules/typescript/bin/tsc')
  expect(await run(copy, process.execPath, tsc, '--noEmit')).toMatchObject({ code: 0, out: '' })
})
