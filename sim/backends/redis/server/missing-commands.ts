/** Adds a command that queues need, and warns of the others that the package lacks, since many clients hide their errors. */
import { warnOfLimit } from '../../../service/backend-channel.ts'
import { core, type Executor, type Result } from './core.ts'

const NAME_CHARACTERS = 40
const RIGHT_TO_LEFT = [Buffer.from('RIGHT'), Buffer.from('LEFT')]
/** Clients try this at each login, and only Redis Enterprise has it. */
const OPTIONAL_SUBCOMMAND = 'CLIENT MAINT_NOTIFICATIONS'
/** `CONFIG SET` only stores these. */
const IGNORED_SETTINGS: ReadonlySet<string> = new Set(['MAXMEMORY', 'MAXCLIENTS', 'TIMEOUT', 'TCP-KEEPALIVE'])

export function handleMissingCommands(executor: Executor): void {
  const plan = executor.plan.bind(executor)
  executor.plan = (command, args) => {
    const name = nameOf(command)
    if (name === 'BRPOPLPUSH') {
      if (args.length !== 3) throw new core.WrongNumberOfArgumentsError('brpoplpush')
      return plan('BLMOVE', args.toSpliced(2, 0, ...RIGHT_TO_LEFT))
    }
    if (executor.getCommandDefinition(name) === undefined) warnOfMissing(name)
    if (name === 'CONFIG' && nameOf(args[0]) === 'SET') {
      for (const setting of args.map(nameOf).filter((word) => IGNORED_SETTINGS.has(word)))
        warn(`CONFIG SET ${setting.toLowerCase()}, which has no effect there`)
    }
    return plan(command, args)
  }
}

export function warnOfMissingSubcommand(name: string, args: readonly Buffer[], { value }: Result): void {
  if (!/^unknown (?:\w+ )?subcommand/i.test(value?.message ?? '')) return
  const fullName = `${name} ${nameOf(args[0])}`
  if (fullName !== OPTIONAL_SUBCOMMAND) warnOfMissing(fullName)
}

export function nameOf(word: Buffer | string = ''): string {
  return String(word).slice(0, NAME_CHARACTERS).toUpperCase()
}

function warnOfMissing(name: string): void {
  warn(`${name}, which it lacks, and got an error`)
}

function warn(what: string): void {
  warnOfLimit(`A client of the Redis backend used ${what}. Test that against a real server.`)
}
