/** Real processes of the sharded store, made from the tarball and the page alone. */
import { once } from 'node:events'
import { copyFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it, onTestFinished } from 'vitest'
import { ORDINARY_KEY, podName } from '../ordinary.ts'
import { pack, Project } from '../package/packed.ts'
import { kill, launch } from '../processes/launch.ts'
import { freePort } from '../readme/programs.ts'
import { read } from '../repository.ts'
import { shown } from './patterns/code.ts'

const PAGE = 'examples/guide/sharded-store.md'
const KEYS = Array.from({ length: 200 }, (_, index) => `/cart-${index}`)
const WRITERS = 4
const PATIENCE_MS = 60_000

class Fleet {
  readonly running = new Map()
  readonly #folder: string
  readonly #firstPort: number

  constructor(folder: string, firstPort: number) {
    this.#folder = folder
    this.#firstPort = firstPort
  }

  /** A load balancer would skip a paused member, and all writers would otherwise wait for it. */
  get inRotation(): number[] {
    return [...this.running].filter(([, { isPaused }]) => !isPaused).map(([index]) => index)
  }

  async pause(index: number, forMs: number) {
    const member = this.running.get(index)
    member.isPaused = true
    await sleep(200) // for its open requests
    member.child.kill('SIGSTOP')
    await sleep(forMs)
    member.child.kill('SIGCONT')
    member.isPaused = false
  }

  async start(index: number) {
    const port = this.#firstPort + index
    const seeds = [0, 1].map((seed) => `127.0.0.1:${this.#firstPort + seed}`).join()
    const env = { NAME: podName(index), HOST: '127.0.0.1', UDP_PORT: `${port}`, HTTP_PORT: `${port}` }
    const child = launch(process.execPath, ['store-server.mjs'], {
      cwd: this.#folder,
      env: { ...env, ROLLCALL_SEEDS: seeds, ROLLCALL_KEY: ORDINARY_KEY },
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    onTestFinished(() => kill(child))
    const member = { child, errors: '', isPaused: false }
    child.stderr.on('data', (text) => (member.errors += text))
    this.running.set(index, member)
    const isServing = async () => (await this.request(index, '/probe')).status === 404
    await expect.poll(isServing, { timeout: PATIENCE_MS, interval: 200 }).toBe(true)
  }

  async stop(index: number) {
    const member = this.running.get(index)
    member.child.kill('SIGTERM')
    expect(await once(member.child, 'close'), member.errors).toEqual([0, null])
    expect(member.errors).not.toContain('not handed over')
    this.running.delete(index)
  }

  async request(index: number, key: string, body?: string) {
    const options = { method: body === undefined ? 'GET' : 'PUT', body, signal: AbortSignal.timeout(PATIENCE_MS) }
    try {
      const response = await fetch(`http://127.0.0.1:${this.#firstPort + index}${key}`, options)
      return { status: response.status, text: await response.text() }
    } catch {
      return { status: 0, text: '' }
    }
  }
}

/** Three stores, set up as the page says. */
async function startFleet(project: Project): Promise<Fleet> {
  await project.install(await pack(project.folder))
  const copy = /^cp (\S+) \.$/m.exec(read(PAGE))[1]
  copyFileSync(join(project.folder, copy), join(project.folder, basename(copy)))
  project.write('store-server.mjs', shown(PAGE, "from './sharded-store.mjs'"))
  const fleet = new Fleet(project.folder, await freePort(4))
  await Promise.all([0, 1, 2].map((index) => fleet.start(index)))
  return fleet
}

it.skipIf(process.platform === 'win32')(
  'No cart loses an item while its client reads, extends and writes it through a join and a rolling restart',
  async () => {
    using project = new Project()
    const fleet = await startFleet(project)
    const damaged = []
    let [isOver, extended] = [false, 0]

    /** Its requests go to the members in turn, also to one that is starting or stopping. */
    async function shop(carts) {
      /** By cart: what it held last, and what a failed put may have made of it. */
      const allowed = new Map(carts.map((cart) => [cart, ['']]))
      let turn = 0
      const nextMember = () => fleet.inRotation[turn++ % fleet.inRotation.length]
      for (let item = 0; !isOver; item++) {
        const cart = carts[item % carts.length]
        const { status, text } = await fleet.request(nextMember(), cart)
        if (![200, 404].includes(status)) continue
        if (!allowed.get(cart).includes(text)) damaged.push(`${cart}: "${text}", not "${allowed.get(cart)[0]}"`)
        const longer = `${text}${item},`
        const isStored = (await fleet.request(nextMember(), cart, longer)).status === 204
        allowed.set(cart, isStored ? [longer] : [...allowed.get(cart), longer])
        if (isStored) extended++
      }
    }

    const clients = Array.from({ length: 8 }, (_, client) => shop(KEYS.filter((_key, index) => index % 8 === client)))
    const afterTwoRounds = () => {
      const goal = extended + 2 * KEYS.length
      return expect.poll(() => extended, { timeout: PATIENCE_MS }).toBeGreaterThan(goal)
    }
    try {
      await afterTwoRounds()
      await fleet.start(3).then(afterTwoRounds)
      for (const index of [0, 1, 2, 3]) {
        await fleet.stop(index)
        await fleet.start(index).then(afterTwoRounds)
      }
    } finally {
      isOver = true
      await Promise.all(clients)
    }
    expect(damaged).toEqual([])
  },
)

it.skipIf(process.platform === 'win32')(
  'Four processes lose no acknowledged write through a join, a pause of 5 s and a rolling restart',
  async () => {
    using project = new Project()
    const fleet = await startFleet(project)

    /** By key: the last acknowledged value, and the later ones whose put has failed, which may still take effect. */
    const allowed = new Map(KEYS.map((key) => [key, ['']]))
    let count = 0

    /** Each key has one writer. It sends each put to the next member in rotation, also one that is stopping. */
    async function write(writer, isOver) {
      const keys = KEYS.filter((_, index) => index % WRITERS === writer)
      let acknowledged = 0
      for (let turn = 0; !isOver(); turn++) {
        const [key, value, members] = [keys[count % keys.length], `${++count}`, fleet.inRotation]
        const { status } = await fleet.request(members[(turn + writer) % members.length], key, value)
        allowed.set(key, status === 204 ? [value] : [...allowed.get(key), value])
        if (status === 204) acknowledged++
        await sleep(40)
      }
      return acknowledged
    }

    async function wrongValues() {
      const wrong = []
      for (const [index, key] of KEYS.entries()) {
        const { status, text } = await fleet.request(index % fleet.running.size, key)
        const isRight = [200, 404].includes(status) && allowed.get(key).includes(text)
        if (!isRight) wrong.push(`${key}: ${status} ${text}, not ${allowed.get(key).join(' or ')}`)
      }
      return wrong
    }

    /** The writes stop soon after each change, or they would replace what it has lost. */
    async function underTraffic(change) {
      let isOver = false
      const writers = Array.from({ length: WRITERS }, (_, writer) => write(writer, () => isOver))
      await sleep(1500)
      await change().finally(() => sleep(500).then(() => (isOver = true)))
      for (const acknowledged of await Promise.all(writers)) expect(acknowledged).toBeGreaterThan(0)
      await sleep(3000) // a late move can also undo a write
      await expect.poll(wrongValues, { timeout: PATIENCE_MS, interval: 1000 }).toEqual([])
    }

    await underTraffic(() => sleep(1000))
    await underTraffic(() => fleet.start(3))
    await underTraffic(() => fleet.pause(1, 5000))
    for (const index of [0, 1, 2, 3]) await underTraffic(() => fleet.stop(index).then(() => fleet.start(index)))
  },
)
