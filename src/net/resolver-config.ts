/** The hosts file and the search domains, as hosts(5) and resolv.conf(5) describe them. `dns.Resolver` ignores both. */
import { isIP } from 'node:net'
import { readSystemFile, readVariable } from './permissions.ts'

export interface SearchRules {
  readonly domains: readonly string[]
  /** A name with at least this many dots is tried as written first. */
  readonly ndots: number
}

/** The names to try, in order. */
export function candidates(name: string, { domains, ndots }: SearchRules): readonly string[] {
  if (name.endsWith('.')) return [name]
  const qualified = domains.map((domain) => (domain === '.' ? name : `${name}.${domain}`))
  return [...new Set(name.split('.').length > ndots ? [name, ...qualified] : [...qualified, name])]
}

export function readSearchRules(): SearchRules {
  const [LOCALDOMAIN, RES_OPTIONS = ''] = ['LOCALDOMAIN', 'RES_OPTIONS'].map(readVariable)
  const rows = readTable('/etc/resolv.conf')
  const listed = rows.findLast(([keyword]) => keyword === 'search' || keyword === 'domain')?.slice(1) ?? []
  const options = [...rows.filter(([keyword]) => keyword === 'options').flat(), ...words(RES_OPTIONS)]
  const ndots = options.findLast((option) => /^ndots:\d+$/.test(option))?.split(':')[1]
  return { domains: LOCALDOMAIN === undefined ? listed : words(LOCALDOMAIN), ndots: Number(ndots ?? 1) }
}

/** Reads the hosts file, and returns a function that gives the addresses listed for a name. */
export function readHosts(): (name: string) => readonly string[] {
  const rows = readTable(hostsPath())
  return (name) => {
    const key = name.toLowerCase().replace(/\.$/, '')
    return rows
      .filter((row) => row.includes(key, 1))
      .map(([address = '']) => address)
      .filter(isIP)
  }
}

function hostsPath(): string {
  return process.platform === 'win32' ? `${readVariable('SystemRoot')}\\System32\\drivers\\etc\\hosts` : '/etc/hosts'
}

/** The words of each line, in lower case and without comments. Synchronous, because the thread pool may be what is stuck. */
function readTable(path: string): readonly (readonly string[])[] {
  try {
    return readSystemFile(path)
      .toLowerCase()
      .replaceAll(/[#;].*/g, '')
      .split('\n')
      .map(words)
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw cause
  }
}

function words(line: string): readonly string[] {
  return line.match(/\S+/g) ?? []
}
