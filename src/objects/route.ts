/** The caller's side. A wrong choice of owner costs a second copy of the object, and does no harm. */
import { printed } from '../checks.ts'
import { type Member, type Method, ownersOf, RollcallError } from '../index.ts'
import type { Kind } from './kind.ts'
import { CODES, encodeInput, isKey, KEY_LIMIT, notSent, type Request } from './request.ts'
import type { ObjectMethod } from './types.ts'

/** How long a member without the method is passed over. It may be a gateway, or of an older release. */
const PASS_OVER_MS = 5000
/** Between two rounds of all hosts. */
const PAUSE_MS = 100

const NOT_SAVED: readonly unknown[] = [CODES.busy, CODES.notLoaded, CODES.notHost]

export function routed<State>(
  kind: Kind<State>,
  method: Method<Request>,
  isRead: boolean,
): ObjectMethod<unknown, unknown> {
  const { cluster, support, settings } = kind
  const { surroundings } = support
  const { timeoutMs } = settings
  /** Key: instance. Value: until when. Bound: the members of five seconds. */
  const passedOver = new Map<string, number>()

  function ownerOf(key: string, now: number): Member | undefined {
    for (const [instance, until] of passedOver) if (until <= now) passedOver.delete(instance)
    const hosts = kind.hosts()
    return ownersOf(passedOver.size === 0 ? hosts : hosts.filter(({ instance }) => !passedOver.has(instance)), key)[0]
  }

  /** Corrects the error's `mayHaveRun`, and returns whether another member may get the call. */
  function movesOn(error: RollcallError, owner: Member): boolean {
    const { code, remote } = error
    if (isRead || NOT_SAVED.includes(remote?.code)) Object.assign(error, { mayHaveRun: false })
    if (remote?.reason !== 'no-handler' && remote?.code !== CODES.notHost)
      return code === 'ROLLCALL_NO_MEMBER' && error.mayHaveRun === false
    passedOver.set(owner.instance, surroundings.now() + PASS_OVER_MS)
    return true
  }

  return async (key, input, ...extra: unknown[]) => {
    if (!isKey(key)) {
      const rule = `must be a string of at most ${KEY_LIMIT} characters`
      throw notSent('ROLLCALL_OPTIONS', `the key of "${method.name}" ${rule}; got ${printed(key)}`)
    }
    if (extra.length > 0)
      throw notSent('ROLLCALL_OPTIONS', `"${method.name}" takes no further argument; put all values into its input`)
    const bytes = encodeInput(input)
    let now = surroundings.now()
    let ownerGone: RollcallError | undefined
    // A last attempt with hardly any time would only end as uncertain.
    for (const until = now + timeoutMs; until - now > timeoutMs / 10; now = surroundings.now()) {
      const owner = ownerOf(key, now)
      if (owner === undefined) {
        if (cluster.state === 'idle' || cluster.state === 'closed')
          throw notSent('ROLLCALL_STATE', `the cluster is ${cluster.state}: "${method.name}" needs a running member`)
        await kind.sleep(PAUSE_MS, { unref: false })
        passedOver.clear()
        continue
      }
      const leftMs = Math.round(until - now)
      try {
        return await method.call(owner.name, [key, bytes, leftMs, isRead], { timeoutMs: leftMs })
      } catch (error) {
        if (!(error instanceof RollcallError) || !movesOn(error, owner)) throw error
        ownerGone = error.remote === undefined ? error : undefined
      }
    }
    if (ownerGone !== undefined) throw ownerGone
    const remedy = 'check that a member with load() defines it, and that hosts() accepts that member'
    throw notSent('ROLLCALL_NO_MEMBER', `no member has served "${method.name}" within ${timeoutMs} ms; ${remedy}`)
  }
}
