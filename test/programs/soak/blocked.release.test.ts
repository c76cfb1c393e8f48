import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { ROOT } from '../../repository.ts'

// Other tests share the CPU, so no member burns it and the removal has more time than in the full run.
const FLAGS = ['--seconds', '6', '--burning', '0', '--hung-after', '3', '--tolerance', '2']

it(
  'Eight processes under fast keep blocked members, and remove a hung one until it resumes',
  { timeout: 90_000 },
  async () => {
    const { error, stdout } = await new Promise<{ error: unknown; stdout: string }>((resolve) => {
      const script = join(ROOT, 'dist/test/programs/soak/blocked.js')
      execFile(process.execPath, [script, ...FLAGS], { timeout: 80_000 }, (failure, text) =>
        resolve({ error: failure, stdout: text }),
      )
    })
    expect(error, stdout).toBeNull()
    expect(stdout).toMatch(/^ok: 0 false removals.*\nok: 7 peers removed the hung member.*\nok: it is listed again/)
  },
)
