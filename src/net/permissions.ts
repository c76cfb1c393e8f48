/** Reads the system's settings without a permission prompt. In a terminal, Deno would block the process until someone answers. */

type Permission =
  | { readonly name: 'read'; readonly path: string }
  | { readonly name: 'env'; readonly variable?: string }

interface DenoGlobal {
  readonly permissions?: { querySync?(permission: Permission): { readonly state: string } }
}

/** Whether Deno has granted the permission. Other runtimes never prompt, so there it is true. */
export function isGranted(permission: Permission): boolean {
  const { Deno } = globalThis as { Deno?: DenoGlobal }
  return (Deno?.permissions?.querySync?.(permission).state ?? 'granted') === 'granted'
}

/** Throws where Deno would prompt. */
export function readSystemFile(path: string): string {
  if (!isGranted({ name: 'read', path })) throw new Error(`reading ${path} needs --allow-read`)
  // An import would evaluate the module's lazy parts too, such as its streams.
  return process.getBuiltinModule('node:fs').readFileSync(path, 'utf8')
}

/** Throws where Deno would prompt. */
export function readVariable(variable: string): string | undefined {
  if (!isGranted({ name: 'env', variable })) throw new Error(`reading ${variable} needs --allow-env`)
  return process.env[variable]
}
