/**
 * The front page and the examples in the hands of a newcomer, who has a clone of the repository and an empty folder next to it, and does
 * one after the other what the pages say.
 */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { blocksIn, expectTwoTerminals, freePort } from '../readme/programs.ts'
import { repositoryFiles, ROOT } from '../repository.ts'
import { LIMIT_MS, output } from './packed.ts'

const folder = mkdtempSync(join(tmpdir(), 'rollcall-pages-'))
const [clone, project] = [join(folder, 'rollcall'), join(folder, 'project')]
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/** Started processes may take longer here than for a reader. */
const PATIENCE = 3

/** What a block prints in the end, without what differs from run to run. */
const steady = (text: string): string => text.trimEnd().replaceAll(/127\.0\.0\.1:\d+/g, '127.0.0.1:port')

/** Either backend may get the gateway's first request, and the page shows api-1. */
const fromFirstBackend = (text: string): string => (text.startsWith('api-2') ? text.replaceAll(/api-2(.*\n)api-1/g, 'api-1$1api-2') : text)

/** Runs all blocks of a page, in its order, and gives each output that differs from what the page shows. */
async function runPage(page: string): Promise<readonly unknown[]> {
  const markdown = readFileSync(join(ROOT, page), 'utf8')
  const ports = new Map<string, string>()
  for (const [port] of markdown.matchAll(/\b[78][04]\d\d\b(?= |\n|\/|\$|,|')/g)) if (!ports.has(port)) ports.set(port, `${await freePort()}`)
  const onFreePorts = (text: string): string => text.replaceAll(/\b[78][04]\d\d\b/g, (port) => ports.get(port) ?? port)
  const blocks = blocksIn(markdown)
  const differences: unknown[] = []
  for (const [index, { language, text, from }] of blocks.entries()) {
    const named = [...markdown.slice(blocks[index - 1]?.to ?? 0, from).matchAll(/`(\w+\.mjs)`/g)].at(-1)?.[1] ?? `program-${index}.mjs`
    let printed: string | undefined
    const shown = blocks[index + 1]?.language === 'text' ? blocks[index + 1]?.text : undefined
    if (language === 'js') {
      writeFileSync(join(project, named), onFreePorts(text))
      if (shown !== undefined) printed = await output(project, process.execPath, named)
    } else if (language === 'sh' && text.includes('# first terminal')) {
      await expectTwoTerminals(markdown, join(project, 'member.mjs'))
    } else if (language === 'sh') {
      // `npm test` is what runs this. The demo has its own CI step, and install.release.test.ts installs from git.
      // outbox.release.test.ts runs the two searches of check.mjs, of which one is long and one must fail.
      const lines = text.replace(' && npm run demo', '').split('\n').filter((line) => !/npm test|git\+file:|node check\.mjs/.test(line))
      const isInClone = (line: string): boolean => /^npm (?:ci|pack)\b/.test(line)
      for (const line of lines.filter(isInClone)) await output(clone, 'bash', '-c', line)
      const own = onFreePorts(lines.filter((line) => !isInClone(line)).join('\n')).replaceAll(/sleep (\d+)/g, (_, seconds) => `sleep ${PATIENCE * Number(seconds)}`)
      printed = await output(project, 'bash', '-c', own)
    }
    if (shown !== undefined && printed !== undefined && steady(fromFirstBackend(printed)) !== steady(shown)) differences.push({ page, text, printed, shown })
  }
  return differences
}

describe.skipIf(process.platform === 'win32')('A newcomer who does what the pages say', () => {
  // The retry covers a slow registry, and a machine so busy that the services outlast a page's `sleep` before they listen.
  it('sees what they show', { timeout: 4 * LIMIT_MS, retry: 1 }, async () => {
    for (const path of repositoryFiles()) {
      mkdirSync(dirname(join(clone, path)), { recursive: true })
      cpSync(join(ROOT, path), join(clone, path))
    }
    mkdirSync(project, { recursive: true })
    writeFileSync(join(project, 'package.json'), '{}')
    for (const page of ['README.md', 'examples/README.md']) expect(await runPage(page)).toEqual([])
  })
})
