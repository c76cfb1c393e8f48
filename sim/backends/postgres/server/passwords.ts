/** What precedes the password of a role, of a connection string, and of a URL. */
const BEFORE_PASSWORD =
  /\bpassword(?:\s|\/\*.*?\*\/)*(?=(?:E|U&)?['$%])|\bpassword\s+(?=")|\bpassword\s*=(?!\s*\$\d)|:\/\/[^\s:/@]*:(?=[^\s/]*@)/i

/** Hides all from a login's password on, since its end is hard to find in nested quotes. */
export function withoutPasswords(sql: string): string {
  const match = BEFORE_PASSWORD.exec(sql)
  return match === null ? sql : `${sql.slice(0, match.index + match[0].length)}***`
}
