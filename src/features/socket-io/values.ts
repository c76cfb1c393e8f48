/**
 * Encodes whatever Socket.IO accepts. Topics refuse some values that Socket.IO converts as JSON does, such as a Map or
 * an Error, so the adapter publishes bytes: the length of a JSON text, the text, and the binary attachments.
 */

/** Starts a string that stands for a value that JSON lacks. The next character gives the type. */
const TAG = '\u007f'
const LENGTH_BYTES = 4
/** Clients choose the depth of their data, and both directions are recursive. */
const MAX_DEPTH = 1000

/** Throws for a circular or too deeply nested value. With `onTooDeep`, that value becomes null instead. */
export function encode(root: unknown, onTooDeep?: () => void): Buffer {
  const converter = new Converter(onTooDeep)
  const text = JSON.stringify(converter.convert(root, ''))
  const textBytes = Buffer.byteLength(text)
  const bytes = Buffer.allocUnsafe(LENGTH_BYTES + textBytes + converter.attachedBytes)
  bytes.writeUInt32BE(textBytes)
  let at = LENGTH_BYTES + bytes.write(text, LENGTH_BYTES)
  for (const attachment of converter.attachments) {
    bytes.set(attachment, at)
    at += attachment.length
  }
  // Not zeroed, and a getter may have detached an attachment.
  return at === bytes.length ? bytes : bytes.fill(0, at)
}

/** Replaces what JSON lacks. It copies only the arrays and objects in which something changes. */
class Converter {
  readonly attachments: Uint8Array[] = []
  attachedBytes = 0
  readonly #onTooDeep: (() => void) | undefined
  readonly #ancestors: object[] = []

  constructor(onTooDeep: (() => void) | undefined) {
    this.#onTooDeep = onTooDeep
  }

  /** The result of toJSON() has no key, which keeps it from being converted a second time. */
  convert(value: unknown, key: string | number | undefined): unknown {
    if (typeof value !== 'object' || value === null) return convertPrimitive(value)
    const isPlain = Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype
    const builtIn = isPlain ? undefined : this.#convertBuiltIn(value)
    if (builtIn !== undefined) return builtIn
    const ancestors = this.#ancestors
    if (ancestors.length >= MAX_DEPTH || ancestors.includes(value)) {
      if (this.#onTooDeep === undefined) throw tooDeep()
      this.#onTooDeep()
      return null
    }
    const { toJSON } = value as { readonly toJSON?: unknown }
    const hasToJson = typeof toJSON === 'function'
    const json: unknown = hasToJson && key !== undefined ? toJSON.call(value, String(key)) : value
    ancestors.push(value)
    // JSON.stringify() must see neither a class nor a toJSON().
    const converted =
      json === value ? this.#convertChildren(value, hasToJson || !isPlain) : this.convert(json, undefined)
    ancestors.pop()
    return converted
  }

  #convertBuiltIn(value: object): unknown {
    if (ArrayBuffer.isView(value)) return this.#attach(new Uint8Array(value.buffer, value.byteOffset, value.byteLength))
    if (value instanceof ArrayBuffer) return this.#attach(new Uint8Array(value))
    if (value instanceof Date && value.toJSON === Date.prototype.toJSON) return `${TAG}d${value.getTime()}`
    const isBoxed = value instanceof String || value instanceof Number || value instanceof Boolean
    return isBoxed ? convertPrimitive(value.valueOf()) : undefined
  }

  #convertChildren(parent: object, mustCopy: boolean): object {
    if (Array.isArray(parent)) {
      let copy: unknown[] | undefined = mustCopy ? [...parent] : undefined
      for (let index = 0; index < parent.length; index++) {
        const child: unknown = parent[index]
        const converted = this.convert(child, index)
        // A hole becomes null, as in JSON.
        if (converted !== child && index in parent) (copy ??= [...parent])[index] = converted
      }
      return copy ?? parent
    }
    let copy: Record<string, unknown> | undefined = mustCopy ? { ...parent } : undefined
    for (const key of Object.keys(parent)) {
      const child = (parent as Record<string, unknown>)[key]
      const converted = this.convert(child, key)
      if (converted !== child) (copy ??= { ...parent })[key] = converted
    }
    return copy ?? parent
  }

  #attach(bytes: Uint8Array): string {
    const start = this.attachedBytes
    this.attachments.push(bytes)
    this.attachedBytes += bytes.length
    return `${TAG}b${start},${this.attachedBytes}`
  }
}

export function tooDeep(): RangeError {
  return new RangeError('a value is circular or nested too deeply; pass plain data')
}

function convertPrimitive(value: unknown): unknown {
  if (typeof value === 'string') return value.startsWith(TAG) ? `${TAG}s${value}` : value
  if (typeof value === 'number') return Number.isFinite(value) ? value : `${TAG}f${value}`
  if (typeof value === 'bigint') return `${TAG}n${value}`
  return typeof value === 'boolean' || value === null ? value : `${TAG}u`
}

/** Binary data becomes a `Buffer`, as it does when a client sends it. Throws if the bytes are malformed. */
export function decode(bytes: Buffer): unknown {
  const textEnd = LENGTH_BYTES + bytes.readUInt32BE()
  const text = bytes.toString('utf8', LENGTH_BYTES, textEnd)
  const value: unknown = JSON.parse(text)
  return text.includes(TAG) ? restore(value, bytes.subarray(textEnd)) : value
}

/** Changes objects in place. */
function restore(value: unknown, attachments: Buffer): unknown {
  if (Array.isArray(value)) return value.map((child) => restore(child, attachments))
  if (typeof value === 'object' && value !== null) {
    const object = value as Record<string, unknown>
    for (const key of Object.keys(object)) object[key] = restore(object[key], attachments)
    return object
  }
  if (typeof value !== 'string' || !value.startsWith(TAG)) return value
  const body = value.slice(2)
  switch (value[1]) {
    case 's':
      return body
    case 'f':
      return Number(body)
    case 'n':
      return BigInt(body)
    case 'd':
      return new Date(Number(body))
    case 'b':
      return ownCopy(attachments.subarray(...body.split(',').map(Number)))
    default:
      return undefined
  }
}

/** A view, or a copy in Node's pool, would show other data through its `buffer`, and keep that in memory. */
function ownCopy(bytes: Buffer): Buffer {
  const copy = Buffer.allocUnsafeSlow(bytes.length)
  copy.set(bytes)
  return copy
}
