/** The form of every error and warning about a migration. `what` continues the sentence. */
export function aboutMigration(entry: string, what: string): string {
  const remedy = 'If its tool cannot be simulated, as with drizzle-kit, pass its SQL files or a dump in the option sql.'
  return `The migration ${entry} of postgres() ${what}\n${remedy}`
}
