/** The service of a `Deployment`. These functions run inside a member of any version. */

export interface Load {
  /** Each member places an order so often. */
  readonly intervalMs: number
  /** How long the orders take, in turn. */
  readonly durationsMs: readonly number[]
}

/** An order's handler sleeps, and then publishes, emits to any Socket.IO clients, and calls another owner. */
export function serveOrders({ rollcall, cluster, state, machineMs }, journal) {
  const { openSync, writeSync } = process.getBuiltinModule('node:fs')
  const { setTimeout: sleep } = process.getBuiltinModule('node:timers/promises')
  const file = openSync(journal, 'a')
  const record = (type, fields) => writeSync(file, `${JSON.stringify({ type, atMs: machineMs(), ...fields })}\n`)
  let count = 0
  const nextId = () => `${process.pid}-${count++}`

  const recorded = (handler, work) => async (data) => {
    const id = nextId()
    record('began', { id, handler })
    await work(data)
    record('ended', { id })
    return data.id
  }

  async function call(method, key, data) {
    const id = nextId()
    record('call', { id, method })
    try {
      const [owner = cluster.self] = rollcall.ownersOf(cluster.members(), key)
      const reply = await cluster.method(method).call(owner.name, { ...data, id, key }, { timeoutMs: 9000 })
      if (reply !== id) throw new Error(`the reply to ${id} is ${reply}`)
      record('replied', { id })
    } catch (error) {
      record('rejected', { id, error: { code: error.code, mayHaveRun: error.mayHaveRun, message: error.message } })
      throw error
    }
  }

  const shipped = cluster.topic('shipped')
  const order = async ({ id, key, durationMs }) => {
    await sleep(durationMs)
    record('published', { id })
    state.io?.emit('event', id)
    await shipped.publish({ id })
    await call('bill', `account of ${key}`)
  }
  const note = async ({ id }) => {
    await sleep(5)
    record('received', { id })
  }
  const bill = () => sleep(5)
  cluster.method('order').handle(recorded('order', order))
  cluster.method('bill').handle(recorded('bill', bill))
  shipped.subscribe(recorded('shipped', note))
  cluster.on('leave', ({ name }, reason) => record('leave', { name, reason }))
  const open = new Set()
  function place(key, durationMs) {
    const forget = () => open.delete(placed)
    const placed = call('order', key, { durationMs }).then(forget, forget)
    open.add(placed)
  }
  Object.assign(state, { open, place, record })
}

export function startOrdering({ cluster, state }, { intervalMs, durationsMs }) {
  const { name } = cluster.self
  // Members that start together must not order in step.
  let turn = Buffer.from(name).reduce((sum, byte) => sum + byte)
  const next = (afterMs) => {
    state.timer = setTimeout(() => {
      state.place(`${name} ${++turn}`, durationsMs[turn % durationsMs.length])
      next(intervalMs)
    }, afterMs)
  }
  next((intervalMs * (turn % 20)) / 20)
}

/** Places an order whose key that member owns. */
export function orderFrom({ rollcall, cluster, state }, owner, durationMs) {
  let key = 0
  while (rollcall.ownersOf(cluster.members(), key)[0].name !== owner) key++
  state.place(key, durationMs)
}

export async function stopOrdering({ state }) {
  clearTimeout(state.timer)
  await Promise.all(state.open)
}
