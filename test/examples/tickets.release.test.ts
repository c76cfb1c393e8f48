/** Follows sim/docs/programs.md from top to bottom, with the tarball. In an output there, `…` stands for any text. */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { COMMAND_LIMIT_MS } from '../package/installation.ts'
import { output, pack, Project } from '../package/packed.ts'
import { blocksIn } from '../readme/programs.ts'
import { read } from '../repository.ts'

function applyDiff(folder: string, diff: string) {
  const [header, ...lines] = diff.split('\n')
  const file = join(folder, header.replace('--- ', ''))
  const without = (sign) => lines.flatMap((line) => (line.startsWith(sign) ? [] : line.slice(1))).join('\n')
  const source = readFileSync(file, 'utf8')
  expect(source).toContain(without('+'))
  writeFileSync(file, source.replace(without('+'), without('-')))
}

function expectTranscript(cwd: string, transcript: string) {
  const commands = transcript.match(/(?<=^\$ ).*/gm).join(' && ')
  const options = {
    cwd,
    encoding: 'utf8',
    timeout: COMMAND_LIMIT_MS,
    env: { ...process.env, FORCE_COLOR: '0' },
  } as const
  let rest = spawnSync('sh', ['-c', `(${commands}) 2>&1`], options).stdout
  for (const part of transcript.replaceAll(/^\$ .*\n/gm, '').split(/\s*…\s*/)) {
    expect.soft(rest).toContain(part)
    rest = rest.slice(Math.max(0, rest.indexOf(part)))
  }
}

it('The worked example prints what its page shows', { timeout: COMMAND_LIMIT_MS }, async () => {
  using project = new Project()
  const { folder } = project
  await output(folder, 'npm', 'install', '--prefer-offline', '--ignore-scripts', (await pack(folder)).file)
  const blocks = blocksIn(read('sim/docs/programs.md'))
  expect(new Set(blocks.map(({ language }) => language))).toEqual(new Set(['js', 'sh', 'diff', 'console']))
  for (const { language, text } of blocks) {
    if (language === 'js') project.write(/^\/\/ (\S+)/.exec(text)[1], text)
    else if (language === 'sh') await output(folder, 'sh', '-ec', text)
    else if (language === 'diff') applyDiff(folder, text)
    else expectTranscript(folder, text)
  }
})
