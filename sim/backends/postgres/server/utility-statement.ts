/** A parsed statement as Postgres prints it, such as `{PLANNEDSTMT ... :utilityStmt {LISTENSTMT :conditionname a\ b} ...}`. */
export class UtilityStatement {
  /** Such as `LISTEN` or `VARIABLESET`. */
  readonly kind: string
  readonly tree: string

  constructor(plan: string) {
    this.tree = plan.slice(plan.indexOf(':utilityStmt'))
    this.kind = /\{(\w+)STMT/.exec(this.tree)?.[1] ?? ''
  }

  /** The first field of this name at any depth. Undefined if there is none, or if it is null. */
  field(name: string): string | undefined {
    const token = new RegExp(String.raw` :${name} ((?:\\[^]|[^ }])+)`).exec(this.tree)?.[1]
    return token === '<>' ? undefined : token?.replace(/\\([^])/g, '$1')
  }
}
