/** The ways in which firewall rules break links between namespaces. */
import { parseArgs } from 'node:util'
import { Namespaces, obstacle, removeOnSignal } from './namespaces.ts'

export interface Fault {
  readonly title: string
  readonly hook: string
  readonly verdict: string
  /** Only the first side has the rule. */
  readonly isOneWay: boolean
}

export type Sides = readonly [readonly string[], readonly string[]]

const FAULTS: readonly Fault[] = ['input', 'output'].flatMap((hook) =>
  ['drop', 'reject'].flatMap((verdict) => [
    { title: `${hook}-${verdict}`, hook, verdict, isOneWay: false },
    { title: `${hook}-${verdict}-one-way`, hook, verdict, isOneWay: true },
  ]),
)

/** Blocks UDP and TCP between the sides, and returns the repair. ICMP passes, so that a rejection arrives. */
export function breakLinks(
  spaces: Namespaces,
  { hook, verdict, isOneWay }: Fault,
  [first, second]: Sides,
  hostOf: (name: string) => string,
): () => void {
  const names = isOneWay ? first : [...first, ...second]
  const field = hook === 'input' ? 'saddr' : 'daddr'
  for (const name of names) {
    const others = (first.includes(name) ? second : first).map(hostOf).join()
    spaces.rules(name, [
      'add table inet broken',
      `add chain inet broken link { type filter hook ${hook} priority 0; }`,
      `add rule inet broken link ip ${field} { ${others} } ip protocol { udp, tcp } ${verdict}`,
    ])
  }
  return () => {
    for (const name of names) spaces.rules(name, ['delete table inet broken'])
  }
}

/** Runs each check in fresh namespaces, under every fault or the one that `--case` names. */
export async function runFaults(...checks: ((spaces: Namespaces, fault: Fault) => Promise<void>)[]): Promise<void> {
  const { values } = parseArgs({ options: { case: { type: 'string' } } })
  const faults = FAULTS.filter(({ title }) => title === (values.case ?? title))
  if (faults.length === 0)
    throw new Error(`--case must be one of ${FAULTS.map(({ title }) => title).join(', ')}; got "${values.case}"`)
  const reason = obstacle()
  if (reason !== undefined) throw new Error(`This check cannot run: ${reason}`)

  removeOnSignal()
  let number = 0
  for (const fault of faults) {
    for (const check of checks) {
      const spaces = new Namespaces(number++)
      try {
        await check(spaces, fault)
      } catch (error) {
        console.log(`${fault.title} FAILED: ${String(error)}`)
        process.exitCode = 1
      } finally {
        await spaces.close()
      }
    }
  }
}
