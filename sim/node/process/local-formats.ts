/** Finds the uses of an `Intl.DateTimeFormat` that depend on the local time zone. */
import { installPatch, replace } from '../answers.ts'
import { replaceGetter } from '../patching.ts'

type Format = (date?: unknown) => string

/**
 * Watches the formatters that are made without a `timeZone` while `applies()`. Making one is no use of local time, since it is also how
 * a program finds its locale.
 */
export function guardLocalFormats(applies: () => boolean, onUse: (api: string) => void): void {
  const local = trackLocalFormatters(applies)
  const { prototype } = Intl.DateTimeFormat
  const check = (method: string, date: unknown): void => {
    if (!isPlainTemporal(date)) onUse(`Intl.DateTimeFormat.${method}`)
  }
  const formats = new WeakMap<object, Format>()
  replaceGetter(prototype, 'format', (formatter, read) => {
    const format = read() as Format
    if (!local.has(formatter)) return format
    return formats.getOrInsert(formatter, (date) => {
      check('format', date)
      return format(date)
    })
  })
  for (const method of ['formatToParts', 'formatRange', 'formatRangeToParts']) {
    replace(prototype, method, (original, formatter, given) => {
      if (local.has(formatter as object)) check(method, given[0])
      return Reflect.apply(original, formatter, given)
    })
  }
  replace(prototype, 'resolvedOptions', (original, formatter, given) => {
    const options = Reflect.apply(original, formatter, given) as Intl.ResolvedDateTimeFormatOptions
    if (!local.has(formatter as object)) return options
    const { timeZone } = options
    return Object.defineProperty(options, 'timeZone', {
      get() {
        onUse('the timeZone of Intl.DateTimeFormat')
        return timeZone
      },
      set(value: unknown) {
        Object.defineProperty(options, 'timeZone', { value, writable: true })
      },
    })
  })
}

function trackLocalFormatters(applies: () => boolean): WeakSet<object> {
  const local = new WeakSet<object>()
  const track = (formatter: object, [, options]: readonly unknown[]): object => {
    if (applies() && Object(options).timeZone === undefined) local.add(formatter)
    return formatter
  }
  const patched = new Proxy(Intl.DateTimeFormat, {
    apply: (target, self, given) => track(Reflect.apply(target, self, given) as object, given),
    construct: (target, given, newTarget) => track(Reflect.construct(target, given, newTarget) as object, given),
  })
  installPatch(patched.prototype, 'constructor', patched)
  installPatch(Intl, 'DateTimeFormat', patched)
  return local
}

/** Such as a `Temporal.PlainDate`, which reads the same in every zone. */
function isPlainTemporal(value: unknown): boolean {
  return String(Object(value)[Symbol.toStringTag]).startsWith('Temporal.Plain')
}
