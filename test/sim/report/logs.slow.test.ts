import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { reportHtml, reportSvg } from '../../../sim/report/html.ts'
import { MAX_LINE_CHARACTERS } from '../../../sim/kernel/long-lines.ts'
import { parseLine, summaryOf } from '../../../sim/report/log-line.ts'
import { MAX_LOG_BYTES } from '../../../sim/report/log.ts'
import { Output } from '../../../sim/service/output.ts'
import { answersNode } from '../node/hosts.ts'
import { entryFiles } from '../node/process/programs.ts'

answersNode()
const save = entryFiles()

/** Runs one program on each host, and then fails. */
async function failedRun(...sources: string[]) {
  const entries = sources.map(save)
  await using sim = new Simulation({
    seed: 1,
    members: entries.length,
    program: (name) => ({ entry: entries[Number(name.slice(1))] }),
  })
  await sim.run(1000)
  const message = await sim.runUntil(() => false, { withinMs: 1 }).catch((error) => error.message)
  const { history } = sim
  return {
    message,
    html: reportHtml(history),
    svg: reportSvg(history),
    lines: history.log.lines(sim.now),
    words: history.words,
  }
}

describe('A log line', () => {
  it.each([
    ['{"level":50,"time":1,"pid":2,"hostname":"m0","id":7,"msg":"lost"}', 'error', 'ERROR lost {"id":7}'],
    ['{"name":"api","level":40,"msg":"slow","time":"2026","v":0}', 'warning', 'WARN slow {"name":"api"}'],
    ['{"level":"info","message":"ERROR count","msg":"own"}', 'normal', 'INFO ERROR count {"msg":"own"}'],
    ['{"level":"\\u001b[31merror\\u001b[39m","message":"lost"}', 'error', 'ERROR lost'],
    ['{"level":60,"err":{"message":"why"},"msg":"lost"}', 'error', 'FATAL lost: why {"err":{"message":"why"}}'],
    ['{"level":30,"id":9007199254740993}', 'normal', 'INFO {"level":30,"id":9007199254740993}'],
    ['{"level":{},"msg":null}', 'normal', '{"level":{},"msg":null}'],
    ['{ not: JSON }', 'normal', '{ not: JSON }'],
    ['\x1b[33mwarn\x1b[39m: slow', 'warning', '\x1b[33mwarn\x1b[39m: slow'],
    ['TypeError: x', 'error', 'TypeError: x'],
    ['done, error: none', 'normal', 'done, error: none'],
  ])('%j is %s', (text, severity, summary) => {
    const line = parseLine(text, false)
    expect([line.severity, summaryOf(line, text)]).toEqual([severity, summary])
  })

  it.each(['a', 'ab'])('is not cut within a character, after the message %s', (msg) => {
    const text = JSON.stringify({ level: 30, msg, text: '😀'.repeat(300) })
    expect(summaryOf(parseLine(text, false), text)).toMatch(/😀…$/u)
  })

  it.each([1000, 300_000, 1_000_000])('keeps both ends if it is huge and written %i characters at a time', (size) => {
    const text = `a${'x'.repeat(999_998)}z`
    const lines: string[] = []
    const output = new Output((line) => lines.push(line.replaceAll(/x+/g, '')))
    for (let at = 0; at < text.length; at += size) output.write(text.slice(at, at + size))
    output.write('\nnext\r\n')
    expect(lines).toEqual([`a [${text.length - MAX_LINE_CHARACTERS} characters omitted] z`, 'net'])
  })
})

describe('A failed run', () => {
  it.each([`'x'.repeat(5000)`, `'x'.repeat(3e6)`, `{ a: 'x'.repeat(1e5), b: Array(1e5).fill(1) }`])(
    'shows the message after %s everywhere',
    async (body) => {
      const { message, html, svg, words } = await failedRun(
        `console.log(JSON.stringify({ level: 50, body: ${body}, msg: 'no owner' }))`,
      )
      for (const text of [message, svg, words[0].words]) expect(text).toContain('ERROR no owner')
      expect(html).toContain('<b>ERROR</b> no owner')
      expect(html).toContain('x'.repeat(5000))
    },
  )

  it("keeps a quiet host's lines, an early error and the end of a flood", async () => {
    const { html, message, lines } = await failedRun(
      `console.log('quiet')`,
      `console.log('ERROR early'); for (let i = 1; i <= 600; i++) console.log('é'.repeat(2000), i)`,
    )
    const texts = lines.map(({ text }) => text)
    expect(texts.filter((text) => !text.startsWith('é')).sort()).toEqual(['ERROR early', 'quiet'])
    expect(texts).toContain(`${'é'.repeat(2000)} 600`)
    expect(Buffer.byteLength(texts.join(''))).toBeLessThanOrEqual(MAX_LOG_BYTES)
    expect(html).toContain(`(m1: ${602 - lines.length})`)
    expect(message).toMatch(/ERROR early[^]*é 600/)
  })

  it.each(['', 'setInterval(() => {}, 100)'])('reports an unfinished line once, before %j', async (rest) => {
    const { lines } = await failedRun(`process.stderr.write('\\x1b[1mwaiting'); ${rest}`)
    expect(lines).toMatchObject([{ text: 'waiting', isStderr: true }])
  })
})

it.each(['process.exit(1)', 'throw new Error()'])("A buffering logger's last lines survive %s", async (end) => {
  const entry = save(`import fs from 'node:fs'
    process.on('exit', () => fs.writeSync(1, 'buffered\\n'))
    fs.write(1, 'in flight\\n', () => {})
    ${end}`)
  await using sim = new Simulation({ seed: 1, members: 1, program: () => ({ entry }) })
  await sim.run(1000).catch(() => {})
  expect(sim.history.words.map(({ words }) => words)).toEqual(['in flight', 'buffered'])
})
