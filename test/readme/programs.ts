/**
 * The programs of the READMEs. Each block of code there is a whole program of `examples`, or the part of one that is between
 * `// #region` and `// #endregion`: so the compiler has checked it, and it can be run. A `text` block tells what the code before it
 * prints.
 */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { promisify } from 'node:util'
import { expect } from 'vitest'
import { assertFreshBuild } from '../fresh-build.ts'
import { read, repositoryFiles, ROOT } from '../repository.ts'

/** Far more than any of them takes: one that hangs is ended. */
const LONGEST_MS = 540_000

/** A page shows what a test prints, without the runner's report. */
const REPORT_TO_STDERR = ['--test-reporter=tap', '--test-reporter-destination=stderr']

export interface Block {
  /** The word after the opening fence: `ts`, `sh`, `text` or nothing. */
  readonly language: string
  readonly text: string
  /** Where the lines between the fences begin and end. */
  readonly from: number
  readonly to: number
}

export function blocksIn(markdown: string): readonly Block[] {
  return [...markdown.matchAll(/^```(\w*)\n([^]*?)^```$/gm)].map(({ index, 1: language = '', 2: lines = '' }) => {
    const from = index + language.length + 4
    return { language, text: lines.trimEnd(), from, to: from + lines.length }
  })
}

const examples = repositoryFiles().filter((path) => /^examples\/.*\.(?:ts|[cm]js)$/.test(path)).map((path) => {
  const text = read(path)
  const regions = [...text.matchAll(/^\/\/ #region .*\n([^]*?)\n\/\/ #endregion$/gm)].map((match) => match[1] as string)
  // Examples in JavaScript are not built. Those that need other packages are run by test/features/socket-io.
  return { built: path.endsWith('js') ? path : `dist/${path.replace(/ts$/, 'js')}`, quotable: [text.trimEnd(), ...regions] }
})

/** The built program that a block shows or starts, with its arguments; undefined if it is none of this repository. */
export function commandOf({ language, text }: Block): readonly string[] | undefined {
  if (language === 'sh') return /^npx rollcall-sim .*$/.test(text) ? ['dist/sim/cli/main.js', ...text.split(' ').slice(2)] : undefined
  const example = examples.find(({ quotable }) => quotable.includes(text))
  return example === undefined ? undefined : [example.built]
}

/** What differs from run to run: free ports, and how long it took. */
export function steady(text: string): string {
  return text.trimEnd().replaceAll(/127\.0\.0\.1:\d+/g, '127.0.0.1:port').replaceAll(/(?<= in )[\d.]+ (?:ms|s|min)(?=\.$)/gm, 'a moment')
}

/** The README with what its programs print now; where that is the same, not even a port changes. */
export async function withOutputs(markdown: string): Promise<string> {
  assertFreshBuild()
  const blocks = blocksIn(markdown)
  const outputs = await Promise.all(blocks.map(async (block, index) => {
    const [shown, command] = [blocks[index + 1], commandOf(block)]
    if (shown?.language !== 'text' || command === undefined) return undefined
    const flags = block.text.includes("from 'node:test'") ? REPORT_TO_STDERR : []
    const { stdout } = await promisify(execFile)(process.execPath, [...flags, ...command], { cwd: ROOT, timeout: LONGEST_MS, killSignal: 'SIGKILL' })
    return steady(stdout) === steady(shown.text) ? undefined : { ...shown, printed: stdout.trimEnd() }
  }))
  return outputs.reduceRight((text, output) => {
    return output === undefined ? text : `${text.slice(0, output.from)}${output.printed}\n${text.slice(output.to)}`
  }, markdown)
}

/** A program that runs until it is told to end, and what it has printed. */
export class Terminal implements AsyncDisposable {
  output = ''
  readonly #process: ChildProcess
  readonly #ended: Promise<unknown>

  constructor(program: string, words: readonly string[], env: Readonly<Record<string, string>> = {}) {
    this.#process = spawn(process.execPath, [program, ...words], { env: { ...process.env, ...env }, timeout: LONGEST_MS })
    this.#ended = once(this.#process, 'close')
    this.#process.stdout?.on('data', (part: Buffer) => (this.output += part.toString()))
  }

  async hasPrinted(what: string | RegExp): Promise<void> {
    while (this.output.search(what) === -1) {
      const more = once(this.#process.stdout as NodeJS.ReadableStream, 'data').then(() => true)
      if (!(await Promise.race([more, this.#ended.then(() => false)]))) throw new Error(`it ended and did not print ${what}:\n${this.output}`)
    }
  }

  /** Its exit code, or the signal that has ended it. */
  get ended(): Promise<number | string | null> {
    return this.#ended.then(() => this.#process.exitCode ?? this.#process.signalCode)
  }

  end(signal: NodeJS.Signals): Promise<number | string | null> {
    this.#process.kill(signal)
    return this.ended
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.end('SIGKILL')
  }
}

/** Runs `member` in two terminals with the words that the front page shows, and expects what it shows them to print. */
export async function expectTwoTerminals(readme: string, member: string): Promise<void> {
  const [first = [], second = []] = [...readme.matchAll(/^node member\.mjs (.*?) +#/gm)].map((match) => (match[1] as string).split(' '))
  const shown = /^first terminal +second terminal\n([^]*?)\n```/m.exec(readme)?.[1]?.split('\n').map((line) => line.split(/ {2,}/)) ?? []
  const ports = new Map(await Promise.all(['7001', '7002'].map(async (port) => [port, `${await freePort()}`] as const)))
  const onFreePorts = (words: readonly string[]): readonly string[] => words.map((word) => word.replace(/\d{4}$/, (port) => ports.get(port) ?? port))
  await using one = new Terminal(member, onFreePorts(first))
  await one.hasPrinted('api-1 is running')
  await using other = new Terminal(member, onFreePorts(second))
  await Promise.all([one.hasPrinted('join api-2'), other.hasPrinted('api-2 is running')])
  await other.end('SIGINT')
  await one.hasPrinted('leave api-2 left')
  expect([one.output, `${other.output}^C\n`]).toEqual([0, 1].map((column) => `${shown.map((line) => line[column]).join('\n')}\n`))
}

/** Below the ephemeral ports, of which the system may give any to another socket before the program has bound it. */
const PORTS = { first: 20_000, count: 12_000 }
let portsTried = randomInt(PORTS.count)

/** The first of `count` consecutive ports that are free for both UDP and TCP. */
export async function freePort(count = 1): Promise<number> {
  for (let tries = 0; tries < 100; tries++) {
    const first = PORTS.first + (portsTried % PORTS.count)
    portsTried += count
    const areFree = await Promise.all(Array.from({ length: count }, (_, offset) => isFree(first + offset)))
    if (!areFree.includes(false)) return first
  }
  throw new Error(`Found no free port from ${PORTS.first} on.`)
}

async function isFree(port: number): Promise<boolean> {
  const sockets = [createSocket('udp4').bind(port, '127.0.0.1'), createServer().listen(port, '127.0.0.1')]
  const results = await Promise.allSettled(sockets.map((socket) => once(socket, 'listening')))
  await Promise.all(sockets.map((socket) => once(socket.close(), 'close')))
  return results.every(({ status }) => status === 'fulfilled')
}
