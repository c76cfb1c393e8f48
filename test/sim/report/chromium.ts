/** A headless Chromium, driven over its own debugging pipe. */
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Readable, Writable } from 'node:stream'
import { pathToFileURL } from 'node:url'

const FLAGS = [
  '--headless', '--no-sandbox', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking', '--disable-component-update',
  '--disable-sync', '--remote-debugging-pipe',
]

interface Answer {
  readonly id?: number
  readonly method?: string
  readonly params?: { readonly request?: { readonly url: string }; readonly exceptionDetails?: object; readonly type?: string; readonly entry?: { readonly level: string } }
  readonly result?: Readonly<Record<string, unknown>>
}

export interface Look {
  readonly width: number
  readonly height?: number
  readonly scheme: 'light' | 'dark'
}

export const MODIFIERS = { ctrl: 2, shift: 8 } as const

export const LAPTOP: Look = { width: 1366, height: 768, scheme: 'light' }

/** An error in a page's console rejects the call during which it appears, or else the next call or the disposal. */
export class Chromium implements AsyncDisposable {
  /** Each address that pages asked for. */
  readonly requests: string[] = []
  readonly #errors: unknown[] = []
  readonly #profile = mkdtempSync(join(tmpdir(), 'rollcall-chromium-'))
  readonly #process = spawn('chromium', [...FLAGS, `--user-data-dir=${this.#profile}`, 'about:blank'], { stdio: ['ignore', 'ignore', 'ignore', 'pipe', 'pipe'] })
  readonly #ended = new Promise<void>((resolve, reject) => this.#process.once('exit', () => resolve()).once('error', reject))
  /** By number of the call. */
  readonly #waiting = new Map<number, (result: Readonly<Record<string, unknown>>) => void>()
  #calls = 0
  #session: string | undefined

  static async start(): Promise<Chromium> {
    const chromium = new Chromium()
    let unread = ''
    const output = chromium.#process.stdio[4] as Readable
    output.setEncoding('utf8').on('data', (text: string) => {
      const messages = (unread + text).split('\0')
      unread = messages.pop() ?? ''
      for (const message of messages) chromium.#take(JSON.parse(message) as Answer)
    })
    const { targetInfos } = await chromium.#call('Target.getTargets') as { targetInfos: { type: string; targetId: string }[] }
    const targetId = targetInfos.find(({ type }) => type === 'page')?.targetId
    chromium.#session = (await chromium.#call('Target.attachToTarget', { targetId, flatten: true }))['sessionId'] as string
    for (const domain of ['Page', 'Runtime', 'Network', 'Log']) await chromium.#call(`${domain}.enable`)
    return chromium
  }

  /** Opens a file, and waits until its script has drawn. */
  async open(file: string, { width, height = 900, scheme }: Look): Promise<void> {
    await this.#call('Emulation.setDeviceMetricsOverride', { width, height, deviceScaleFactor: 1, mobile: false })
    await this.#call('Emulation.setEmulatedMedia', { features: [{ name: 'prefers-color-scheme', value: scheme }] })
    await this.#call('Page.navigate', { url: pathToFileURL(file).href })
    const isDrawn = `new Promise(requestAnimationFrame).then(() => Boolean(document.querySelector('#now')?.textContent))`
    while (!(await this.evaluate(isDrawn)));
  }

  async evaluate<Value>(expression: string): Promise<Value> {
    const { result, exceptionDetails } = await this.#call('Runtime.evaluate', { expression, awaitPromise: true, returnByValue: true }) as { result: { value: Value }; exceptionDetails?: object }
    if (exceptionDetails !== undefined) throw new Error(`${expression} threw ${JSON.stringify(exceptionDetails)}`)
    return result.value
  }

  async press(key: string, code: number, text?: string, modifiers = 0): Promise<void> {
    for (const type of ['rawKeyDown', ...(text === undefined ? [] : ['char']), 'keyUp']) {
      await this.#call('Input.dispatchKeyEvent', { type, key, code: key, windowsVirtualKeyCode: code, text, modifiers })
    }
  }

  async move(x: number, y: number): Promise<void> {
    await this.#call('Input.dispatchMouseEvent', { type: 'mouseMoved', x, y })
  }

  async click(x: number, y: number): Promise<void> {
    for (const type of ['mouseMoved', 'mousePressed', 'mouseReleased']) await this.#call('Input.dispatchMouseEvent', { type, x, y, button: 'left', clickCount: 1 })
  }

  async drag(fromX: number, toX: number, y: number): Promise<void> {
    await this.move(fromX, y)
    for (const [type, x] of [['mousePressed', fromX], ['mouseMoved', toX], ['mouseReleased', toX]] as const) {
      await this.#call('Input.dispatchMouseEvent', { type, x, y, button: 'left', buttons: type === 'mouseReleased' ? 0 : 1, clickCount: 1 })
    }
  }

  /** Waits until the page has had the event. */
  async wheel(x: number, y: number, deltaY: number, modifiers = 0): Promise<void> {
    await this.evaluate(`void (window.turned = new Promise((resolve) => addEventListener('wheel', () => resolve(), { once: true })))`)
    await this.#call('Input.dispatchMouseEvent', { type: 'mouseWheel', x, y, deltaX: 0, deltaY, modifiers })
    await this.evaluate('turned')
  }

  /** Clicks an element with the mouse, after scrolling no more than that needs. */
  async clickOn(selector: string): Promise<void> {
    const { x, y, width, height } = await this.evaluate<Record<'x' | 'y' | 'width' | 'height', number>>(`{
      const element = document.querySelector(${JSON.stringify(selector)})
      element.scrollIntoView({ block: 'nearest' })
      element.getBoundingClientRect().toJSON()
    }`)
    await this.click(x + width / 2, y + height / 2)
  }

  /** The text of an element if all of it is in the window and its middle is not covered; otherwise null. */
  visibleText(selector: string): Promise<string | null> {
    return this.evaluate(`{
      const element = document.querySelector(${JSON.stringify(selector)})
      const { top, bottom, left, right } = element.getBoundingClientRect()
      const fits = top > -1 && left > -1 && bottom < innerHeight + 1 && right < innerWidth + 1 && element.scrollHeight <= element.clientHeight + 1
      fits && element.contains(document.elementFromPoint((left + right) / 2, (top + bottom) / 2)) ? element.innerText.replace(/\\s+/g, ' ').trim() : null
    }`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#session = undefined
    // It ends before it answers.
    this.#send('Browser.close').catch(() => undefined)
    await this.#ended
    // Its helpers may write for a moment after it has ended.
    rmSync(this.#profile, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 })
    this.#throwErrors()
  }

  #throwErrors(): void {
    if (this.#errors.length > 0) throw new Error(`The page's console has errors: ${JSON.stringify(this.#errors.splice(0))}`)
  }

  async #call(method: string, params: object = {}): Promise<Readonly<Record<string, unknown>>> {
    const result = await this.#send(method, params)
    this.#throwErrors()
    return result
  }

  #send(method: string, params: object = {}): Promise<Readonly<Record<string, unknown>>> {
    const id = ++this.#calls
    const answer = new Promise<Readonly<Record<string, unknown>>>((resolve) => this.#waiting.set(id, resolve))
    void (this.#process.stdio[3] as Writable).write(`${JSON.stringify({ id, method, params, sessionId: this.#session })}\0`)
    return Promise.race([answer, this.#ended.then(() => Promise.reject(new Error('chromium has ended')))])
  }

  #take({ id, method, params, result = {} }: Answer): void {
    if (id !== undefined) this.#waiting.get(id)?.(result)
    if (method === 'Runtime.exceptionThrown') this.#errors.push(params?.exceptionDetails)
    if (method === 'Runtime.consoleAPICalled' && (params?.type === 'error' || params?.type === 'assert')) this.#errors.push(params)
    if (method === 'Log.entryAdded' && params?.entry?.level === 'error') this.#errors.push(params.entry)
    if (method === 'Network.requestWillBeSent') this.requests.push(params?.request?.url ?? '')
  }
}
