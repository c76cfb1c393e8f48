/** Tells a client that asks whether this server evicts or persists. The package omits the first, and denies the second. */
import { core, type Definition, type Executor, type State } from './core.ts'

interface ConfigCommand {
  execute(args: { readonly subcommand: 'set'; readonly args: readonly Buffer[] }, context: { server: State }): unknown
}

export function reportDurability(server: State, executor: Executor, persists: boolean): void {
  const config = executor.getCommandDefinition('config') as unknown as ConfigCommand
  const setting = ['appendonly', persists ? 'yes' : 'no'].map((word) => Buffer.from(word))
  config.execute({ subcommand: 'set', args: setting }, { server })

  const info = executor.getCommandDefinition('info') as Definition<unknown>
  const execute = info.execute.bind(info)
  info.execute = (args, context) => {
    const text = String(execute(args, context).value?.value)
      .replace('# Memory\r\n', '$&maxmemory:0\r\nmaxmemory_policy:noeviction\r\n')
      .replace('aof_enabled:0', `aof_enabled:${Number(persists)}`)
    return new core.RedisResult({ kind: 'bulk-string', value: Buffer.from(text) })
  }
}
