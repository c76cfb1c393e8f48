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
  const attachments: Uint8Array[] = []
  const ancestors = new Set<unknown>()
  let attachedBytes = 0

  function attach(bytes: Uint8Array): string {
    const start = attachedBytes
    attachments.push(bytes)
    attachedBytes += bytes.length
    return `${TAG}b${start},${attachedBytes}`
  }

  function convert(value: unknown, key: string | undefined): unknown {
    if (typeof value !== 'object' || value === null) return convertPrimitive(value)
    if (ArrayBuffer.isView(value)) return attach(new Uint8Array(value.buffer, value.byteOffset, value.byteLength))
    if (value instanceof ArrayBuffer) return attach(new Uint8Array(value))
    if (value instanceof Date && value.toJSON === Date.prototype.toJSON) return `${TAG}d${value.getTime()}`
    if (value instanceof String || value instanceof Number || value instanceof Boolean)
      return convertPrimitive(value.valueOf())
    if (ancestors.has(value) || ancestors.size >= MAX_DEPTH) {
      if (onTooDeep === undefined) throw tooDeep()
      onTooDeep()
      return null
    }
    // The result of toJSON() has no key, which keeps it from being converted a second time.
    const json: unknown =
      key !== undefined && 'toJSON' in value && typeof value.toJSON === 'function' ? value.toJSON(key) : value
    ancestors.add(value)
    const converted = json === value ? convertChildren(value) : convert(json, undefined)
    ancestors.delete(value)
    return converted
  }

  function convertChildren(parent: object): unknown {
    if (Array.isArray(parent)) return parent.map((child, index) => convert(child, String(index)))
    return Object.fromEntries(Object.entries(parent).map(([key, child]) => [key, convert(child, key)]))
  }

  const text = Buffer.from(JSON.stringify(convert(root, '')))
  const bytes = Buffer.concat([Buffer.alloc(LENGTH_BYTES), text, ...attachments])
  bytes.writeUInt32BE(text.length)
  return bytes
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
  return restore(JSON.parse(bytes.toString('utf8', LENGTH_BYTES, textEnd)), bytes.subarray(textEnd))
}

function restore(value: unknown, attachments: Buffer): unknown {
  if (Array.isArray(value)) return value.map((child) => restore(child, attachments))
  if (typeof value === 'object' && value !== null) {
    return Object.fromEntries(Object.entries(value).map(([key, child]) => [key, restore(child, attachments)]))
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
      return attachments.subarray(...body.split(',').map(Number))
    default:
      return undefined
  }
}
