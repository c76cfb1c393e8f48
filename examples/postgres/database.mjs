// The backend: Postgres compiled to WebAssembly, listening on its simulated host. Each process starts from prepare.mjs's dump.
// PGlite has one session, so connections take turns: each keeps it from its first message until Postgres is idle again.
import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { PGlite } from '@electric-sql/pglite'

// A connection that has been silent for this long in its turn is closed and rolled back, once another one waits.
const PATIENCE_MS = Number(process.env.PATIENCE_MS ?? 5000)
if (!(PATIENCE_MS > 0 && PATIENCE_MS <= 0x7fff_ffff)) {
  throw new RangeError(`PATIENCE_MS must be from 1 to 2147483647 milliseconds, but is "${process.env.PATIENCE_MS}".`)
}

// The wire protocol. A message is a type byte, a length that counts itself, and a body. Strings end with a zero byte.

const CLIENT = { bind: 'B', close: 'C', describe: 'D', parse: 'P', query: 'Q', sync: 'S', terminate: 'X' }
const SERVER = { errorResponse: 'E', readyForQuery: 'Z', acceptTls: 'S' }
// A connection's first messages have no type byte. Their body starts with one of these codes.
const UNTYPED = ''
const REQUEST = { startup: 196_608, tls: 80_877_103 }
const LENGTH_BYTES = 4
// Describe and Close start with this byte if they mean a statement, and not a portal.
const STATEMENT = 'S'
const SQLSTATE = { idleInTransaction: '25P03', notSupported: '0A000' }
const READY_AND_IDLE = encode(SERVER.readyForQuery, 'I')

function int32(value) {
  const bytes = Buffer.alloc(4)
  bytes.writeInt32BE(value)
  return bytes
}

function encode(type, ...parts) {
  const body = Buffer.concat(parts.map((part) => Buffer.from(part)))
  return Buffer.concat([Buffer.from(type), int32(LENGTH_BYTES + body.length), body])
}

const fatalError = (code, message) => encode(SERVER.errorResponse, `SFATAL\0VFATAL\0C${code}\0M${message}\0\0`)
const stringAt = (body, offset) => body.toString('utf8', offset, body.indexOf(0, offset))
const secondStringOffset = (body) => body.indexOf(0) + 1

async function* messagesOf(socket) {
  let buffer = Buffer.alloc(0)
  let typeBytes = 0
  for await (const chunk of socket) {
    buffer = Buffer.concat([buffer, chunk])
    while (buffer.length >= typeBytes + LENGTH_BYTES) {
      const [start, end] = [typeBytes + LENGTH_BYTES, typeBytes + buffer.readInt32BE(typeBytes)]
      if (end < start) throw new Error('invalid message length')
      if (buffer.length < end) break
      const [type, body] = [buffer.toString('latin1', 0, typeBytes), buffer.subarray(start, end)]
      buffer = buffer.subarray(end)
      if (type === UNTYPED && body.readInt32BE() === REQUEST.startup) typeBytes = 1
      yield { type, body }
    }
  }
}

function sqlOf({ type, body }) {
  if (type === CLIENT.query) return stringAt(body, 0)
  return type === CLIENT.parse ? stringAt(body, secondStringOffset(body)) : ''
}

function statementNameOffset({ type, body }) {
  if (type === CLIENT.parse) return 0
  if (type === CLIENT.bind) return secondStringOffset(body)
  const hasTarget = type === CLIENT.describe || type === CLIENT.close
  return hasTarget && body.toString('latin1', 0, 1) === STATEMENT ? 1 : undefined
}

// What differs from a server.

const COMMENT_OR_STRING = /--.*|\/\*[^]*?\*\/|(set_config\s*\(\s*'[^']*')|'[^']*'/gi
const withoutText = (sql) => sql.replace(COMMENT_OR_STRING, ' $1')

// PGlite would wait for ever in these, since neither data nor time reaches it during a statement.
const UNSUPPORTED = [
  [/(^|;)\s*COPY\b[^;]*\bFROM\s+STDIN\b/i, 'COPY FROM STDIN. Use INSERT.'],
  [/\bpg_sleep(_for|_until)?\s*\(/i, 'pg_sleep(). Wait in the client.'],
]

const LIMITS = new Map([
  [/(^|;)\s*LISTEN\b/i, 'LISTEN, but a notification reaches only its sender. Let the listener poll too.'],
  [
    /\bpg_(try_)?advisory_(xact_)?lock/i,
    'an advisory lock, which every client gets at once. Test what it protects against a real server.',
  ],
  [
    /\b(idle_in_transaction_session|idle_session|transaction)_timeout\b/i,
    "idle_in_transaction_session_timeout or a similar timeout, which never expires. Set PATIENCE_MS in the backend's env.",
  ],
  [
    /(^|;)\s*SET\s+(SESSION\s+)?"?(search_path|schema|role|authorization|characteristics|default_transaction_\w+|\w+\.\w+)\b|\bset_config\s*\([^)]*\bfalse\s*\)/i,
    'a session setting, which is not kept for each connection. Use SET LOCAL in a transaction.',
  ],
  [
    /(^|;)\s*(PREPARE|DEALLOCATE|DISCARD|CREATE\s+TEMP(ORARY)?(?![^;]*\bON\s+COMMIT\s+DROP))\b/i,
    'a temporary table, PREPARE, DEALLOCATE or DISCARD, which affect all connections. Use unique names, and drop only those.',
  ],
])

function warnOfLimits(sql) {
  for (const [pattern, limit] of LIMITS) {
    if (!pattern.test(sql)) continue
    LIMITS.delete(pattern)
    // The simulator passes a warning with this code on to the test, once.
    process.emitWarning(`A client of the Postgres backend used ${limit}`, { code: 'SIMULATION_OUTSIDE' })
  }
}

// The settings of a startup message are pairs of strings, and `options` holds more of them as `-c name=value`.
function settingNames(startup) {
  const pairs = [...startup.toString('utf8', LENGTH_BYTES).matchAll(/([^\0]+)\0([^\0]*)\0/g)]
  return pairs.flatMap(([, name, value]) => (name === 'options' ? (value.match(/[\w.]+(?==)/g) ?? []) : [name]))
}

// The session.

class Postgres extends PGlite {
  // PGlite loops for ever once one of Postgres's timeouts expires, so it gets no timers.
  execProtocolRawSync(message) {
    const { setTimeout } = globalThis
    globalThis.setTimeout = () => {}
    try {
      return super.execProtocolRawSync(message)
    } finally {
      globalThis.setTimeout = setTimeout
    }
  }
}

const postgres = new Postgres({ loadDataDir: new Blob([readFileSync(new URL('./database.tar', import.meta.url))]) })
await postgres.waitReady

async function execute(type, ...parts) {
  const chunks = []
  const onRawData = (chunk) => chunks.push(Buffer.from(chunk))
  await postgres.execProtocolRawStream(encode(type, ...parts), { onRawData })
  return Buffer.concat(chunks)
}

// Every client gets this reply, so connecting needs no turn.
const STARTUP_REPLY = await execute(UNTYPED, int32(REQUEST.startup), 'user\0postgres\0\0')

// The first has the session, and the others wait.
const turns = []

function takeTurn(onContention) {
  return new Promise((start) => {
    turns.push({ start, onContention })
    if (turns.length === 1) start()
    else turns[0].onContention?.()
  })
}

function endTurn() {
  turns.shift()
  turns[0]?.start()
}

const inTurn = (work) => takeTurn().then(work).finally(endTurn)

// For the test's conditions. They take turns too, so they see only committed rows.
export const db = {
  query: (...args) => inTurn(() => postgres.query(...args)),
  sql: (...args) => inTurn(() => postgres.sql(...args)),
  exec: (...args) => inTurn(() => postgres.exec(...args)),
  transaction: (work) => inTurn(() => postgres.transaction(work)),
}

let statementCount = 0
const closeStatement = (name) => execute(CLIENT.close, STATEMENT, `${name}\0`)

class Connection {
  #socket
  #hasTurn = false
  #isOverdue = false
  // By the client's name for a prepared statement: its unique name in the session.
  #statements = new Map()

  constructor(socket) {
    this.#socket = socket
    socket.on('timeout', () => {
      this.#isOverdue = true
      this.#closeIfBlocking()
    })
  }

  async serve() {
    const client = `${this.#socket.remoteAddress}:${this.#socket.remotePort}`
    try {
      for await (const message of messagesOf(this.#socket)) {
        if (message.type === CLIENT.terminate) break
        if (message.type === UNTYPED) this.#handshake(message.body)
        else await this.#forward(message)
      }
    } catch (error) {
      console.warn(`${client}: ${error.message}`)
    }
    await this.#cleanUp()
  }

  #handshake(body) {
    const code = body.readInt32BE()
    if (code === REQUEST.startup) {
      for (const name of settingNames(body)) warnOfLimits(`SET ${name}`)
      this.#socket.write(STARTUP_REPLY)
    } else if (code === REQUEST.tls) {
      this.#socket.write(SERVER.acceptTls) // Simulated TLS is plain TCP.
    } else {
      this.#socket.end() // A request to cancel finds no statement running, since they take no time.
    }
  }

  async #forward(message) {
    const sql = withoutText(sqlOf(message))
    warnOfLimits(sql)
    this.#refuseUnsupported(sql)
    this.#isOverdue = false
    if (!this.#hasTurn) await takeTurn(() => this.#closeIfBlocking())
    this.#hasTurn = true
    const reply = await execute(message.type, ...(await this.#withUniqueName(message)))
    if (this.#socket.writable) this.#socket.write(reply)
    this.#hasTurn = !reply.subarray(-READY_AND_IDLE.length).equals(READY_AND_IDLE)
    this.#socket.setTimeout(this.#hasTurn ? PATIENCE_MS : 0)
    if (!this.#hasTurn) endTurn()
  }

  #refuseUnsupported(sql) {
    for (const [pattern, feature] of UNSUPPORTED) {
      if (!pattern.test(sql)) continue
      const reason = `The Postgres backend cannot run ${feature}`
      process.emitWarning(reason, { code: 'SIMULATION_OUTSIDE' })
      this.#socket.write(fatalError(SQLSTATE.notSupported, reason))
      throw new Error(reason)
    }
  }

  // Returns the parts of the message's body.
  async #withUniqueName(message) {
    const { type, body } = message
    const offset = statementNameOffset(message)
    if (offset === undefined) return [body]
    const name = stringAt(body, offset)
    if (!this.#statements.has(name)) this.#statements.set(name, `${++statementCount}:${name}`)
    const unique = this.#statements.get(name)
    // The unnamed statement outlasts a turn too, and each Parse replaces it.
    if (type === CLIENT.parse && name === '') await closeStatement(unique)
    return [body.subarray(0, offset), unique, body.subarray(body.indexOf(0, offset))]
  }

  #closeIfBlocking() {
    if (!this.#isOverdue || turns.length < 2 || this.#socket.destroyed) return
    const reason =
      `The Postgres backend rolled back a transaction that was silent for ${PATIENCE_MS} ms while others waited. ` +
      "If it needs longer, raise PATIENCE_MS in the backend's env. It must not wait for another connection."
    this.#socket.write(fatalError(SQLSTATE.idleInTransaction, reason))
    this.#socket.destroy(new Error(reason))
  }

  async #cleanUp() {
    if (this.#hasTurn) {
      // Sync alone would commit an implicit transaction. But after an error, Postgres ignores everything up to a Sync.
      await execute(CLIENT.query, 'ROLLBACK\0')
      await execute(CLIENT.sync)
      await execute(CLIENT.query, 'ROLLBACK\0')
    } else await takeTurn()
    for (const name of this.#statements.values()) await closeStatement(name)
    endTurn()
  }
}

createServer({ noDelay: true }, (socket) => void new Connection(socket).serve()).listen(5432)
