/** `process.report` on a host. The loaders of native addons read a report to choose between glibc and musl. */
import { MEASURES_PROCESS } from '../../service/guard/apis.ts'
import { checked } from '../../service/guard/patch.ts'
import { warnOutside } from '../../service/guard/warn.ts'
import { answer, presentNode } from '../answers.ts'
import { perProcess } from '../patching.ts'

/** These settings only shorten a report. The others would make the real process write one later. */
const FILTERS: ReadonlySet<string> = new Set(['excludeNetwork', 'excludeEnv'])

/** The fields of a report and its header that are the same in each run on one machine. */
const CONSTANT = /^(?:header|sharedObjects|arch|platform|wordSize|release|os[A-Z].*|.*Version.*)$/

const filtersOf = perProcess(() => new Map<string, boolean>())

export function patchReport(): void {
  for (const [name, property] of Object.entries(Object.getOwnPropertyDescriptors(process.report))) {
    if (property.set === undefined) continue
    if (FILTERS.has(name)) isolateFilter(name, property)
    else {
      const set = checked(property.set, () =>
        presentNode()?.host.refuse(`process.report.${name}`, 'set it in the test instead'),
      )
      Object.defineProperty(process.report, name, { set: set as (value: unknown) => void })
    }
  }
  answer(process.report, 'getReport', (_, given, __, original) => {
    const report = original(...given) as { readonly header: object }
    warnOnMeasurements(report)
    warnOnMeasurements(report.header)
    return report
  })
}

/** Each process has its own value, which the real process takes only while it makes a report for that one. */
function isolateFilter(name: string, property: PropertyDescriptor): void {
  const shared = Object.defineProperty({}, 'value', property) as { value: unknown }
  const get = (): unknown => {
    const node = presentNode()
    return (node && filtersOf(node).get(name)) ?? shared.value
  }
  const set = (value: unknown): void => {
    const node = presentNode()
    // Node rejects any other type.
    if (node !== undefined && typeof value === 'boolean') filtersOf(node).set(name, value)
    else shared.value = value
  }
  Object.defineProperty(process.report, name, { get, set })
  answer(process.report, 'getReport', (_, given, __, original) => {
    const before = shared.value
    shared.value = get()
    try {
      return original(...given)
    } finally {
      shared.value = before
    }
  })
}

function warnOnMeasurements(section: object): void {
  for (const [name, initial] of Object.entries(section)) {
    if (CONSTANT.test(name)) continue
    let value: unknown = initial
    Object.defineProperty(section, name, {
      get: () => {
        warnOutside('process.report.getReport', MEASURES_PROCESS)
        return value
      },
      set: (next: unknown) => {
        value = next
      },
    })
  }
}
