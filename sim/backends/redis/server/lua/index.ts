/** Makes the package's Lua agree with that of a 64-bit Redis. */
import { createHash } from 'node:crypto'
import { warnOfLimit } from '../../../../service/backend-channel.ts'
import { core } from '../core.ts'
import { rewriteScript } from './rewrite.ts'

/** They have no effect on a server without replicas. Scripts for Redis 4 and earlier must call the first. */
const REPLICATION = {
  replicate_commands: { returns: true },
  set_repl: { returns: null },
  REPL_NONE: { value: 0 },
  REPL_AOF: { value: 1 },
  REPL_REPLICA: { value: 2 },
  REPL_SLAVE: { value: 2 },
  REPL_ALL: { value: 3 },
} as const

/** A call of `struct` whose format has an integer of over four bytes. */
const WIDE_STRUCT = /\bstruct\.\w+\s*\(\s*["'][^"']*(?:[iI][5-8]|[lLT])/
const MAX_SCRIPTS = 500

/** The rewritten scripts, by their text. */
const scripts = new Map<string, Buffer>()

export function correctLua(): void {
  core.setLuaWasmLoadOptions({ redisProps: REPLICATION })
  const { prototype } = core.RedisLuaRuntime
  const { eval: run } = prototype
  prototype.eval = function (script, ...rest) {
    const reply = run.call(this, rewritten(script.toString('latin1')), ...rest)
    const { meta } = Object(reply) as { meta?: { sha: string } }
    if (meta !== undefined) meta.sha = createHash('sha1').update(script).digest('hex')
    return reply
  }
}

function rewritten(text: string): Buffer {
  const known = scripts.get(text)
  if (known !== undefined) return known
  if (WIDE_STRUCT.test(text))
    warnOfLimit(
      'A script of the Redis backend used struct with a 64-bit integer, of which it keeps 32 bits. Use the format d, or cmsgpack.',
    )
  const script = Buffer.from(rewriteScript(text), 'latin1')
  if (scripts.size === MAX_SCRIPTS) scripts.clear()
  scripts.set(text, script)
  return script
}
