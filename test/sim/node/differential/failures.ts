/** Makes the calls one after another, and describes what each throws or rejects with. */
export async function failuresOf(...calls: (() => unknown)[]): Promise<unknown[]> {
  const failures = []
  for (const call of calls) {
    try {
      await call()
      failures.push('no error')
    } catch (error) {
      const { name, code, message, cause } = error as NodeJS.ErrnoException
      failures.push({ name, code, message, cause })
    }
  }
  return failures
}
