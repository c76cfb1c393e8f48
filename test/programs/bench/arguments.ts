/** The arguments of the bench. */
import { parseArgs } from 'node:util'

export type Wish =
  | { readonly kind: 'overview' }
  | { readonly kind: 'phases'; readonly sizes: readonly number[] }
  | { readonly kind: 'datagrams' | 'agreement'; readonly members: number }
  | { readonly kind: 'deaths'; readonly deaths: number; readonly talking: boolean }
  | { readonly kind: 'broadcasts'; readonly broadcasts: number }
  | { readonly kind: 'large'; readonly members: number; readonly mostResidentBytes: number }
  | { readonly kind: 'wrong'; readonly problem: string }

const GIB = 20

/**
 * Nothing: an overview. `--members 100,1000`: only simulated clusters, of these sizes. `--large 5000`: one large run, which gives up above `--gib 20` of memory.
 * `--datagrams 50000`: what each costs a member that knows so many others. `--deaths 200`: how long it takes until all know of one,
 * over so many of each kind; with `--talking`, while services say more than the cluster can carry. `--broadcasts 2000`: who hears so many.
 * `--agreement 150`: how soon so many agree where packets are lost.
 */
export function wishOf(words: readonly string[]): Wish {
  try {
    const { values } = parseArgs({ args: [...words], options: { members: { type: 'string' }, large: { type: 'string' }, datagrams: { type: 'string' }, agreement: { type: 'string' }, deaths: { type: 'string' }, talking: { type: 'boolean' }, broadcasts: { type: 'string' }, gib: { type: 'string' } } })
    if (values.large !== undefined) {
      const [members, gib] = [count(values.large), Number(values.gib ?? GIB)]
      if (!(gib > 0)) return { kind: 'wrong', problem: `--gib ${values.gib}: must be a number of GiB above 0` }
      return members === undefined ? wrong('large', values.large) : { kind: 'large', members, mostResidentBytes: gib * 2 ** 30 }
    }
    for (const kind of ['datagrams', 'agreement'] as const) {
      const given = values[kind]
      if (given === undefined) continue
      const members = count(given)
      return members === undefined ? wrong(kind, given) : { kind, members }
    }
    if (values.deaths !== undefined) {
      const deaths = count(values.deaths)
      return deaths === undefined ? wrong('deaths', values.deaths) : { kind: 'deaths', deaths, talking: values.talking === true }
    }
    if (values.broadcasts !== undefined) {
      const broadcasts = count(values.broadcasts)
      return broadcasts === undefined ? wrong('broadcasts', values.broadcasts) : { kind: 'broadcasts', broadcasts }
    }
    if (values.members === undefined) return { kind: 'overview' }
    const sizes = values.members.split(',').map(count)
    return sizes.every((size) => size !== undefined) ? { kind: 'phases', sizes } : wrong('members', values.members)
  } catch (error) {
    return { kind: 'wrong', problem: (error as Error).message }
  }
}

function wrong(option: string, value: string): Wish {
  return { kind: 'wrong', problem: `--${option} ${value}: a number of members must be a whole number of at least 2` }
}

function count(text: string): number | undefined {
  const value = Number(text)
  return Number.isSafeInteger(value) && value >= 2 ? value : undefined
}
