/** What `postgres()` passes to its server. */
export interface ServerConfig {
  /** PGlite's package. */
  readonly directory: string
  /** By the name of its export: the path of an extension's module. */
  readonly extensions: Readonly<Record<string, string>>
  readonly patienceMs: number
  /** The file with the prepared data directory. Without it, the server runs `initdb`. */
  readonly image?: string
  /** The entry of the migration, while that runs. */
  readonly migration?: string
}

export function environmentOf(config: ServerConfig): Record<string, string> {
  return { CONFIG: JSON.stringify(config) }
}

export function configOf({ CONFIG }: NodeJS.ProcessEnv): ServerConfig {
  if (CONFIG === undefined)
    throw new Error('The Postgres backend needs the env that postgres() gave it. Do not replace that.')
  return JSON.parse(CONFIG) as ServerConfig
}
