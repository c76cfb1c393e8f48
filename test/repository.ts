/** Where the repository is, and what is in it, for tests that read its files or run its programs. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { fileURLToPath } from 'node:url'

/** One folder further up where this file was built into `dist`. */
const above = existsSync(new URL('../package.json', import.meta.url)) ? '..' : '../..'

export const ROOT: string = fileURLToPath(new URL(above, import.meta.url))

/** What .gitignore lists, and the hidden files of git, editors and file managers. */
const IGNORED = /(?:^|\/)(?:node_modules|dist|[^/]*\.tgz|database\.tar|\.(?!ci$|gitignore$|gitattributes$)[^/]*)$/

function filesIn(folder: string): string[] {
  return readdirSync(join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = folder + entry.name
    if (IGNORED.test(path)) return []
    return entry.isDirectory() ? filesIn(`${path}/`) : [path]
  })
}

/** The project's files, with `/` on every platform. It does not ask git, which a downloaded archive lacks. */
export function repositoryFiles(): readonly string[] {
  return filesIn('').sort()
}

/** A text file of the repository, with LF whatever the checkout has. */
export function read(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8').replaceAll('\r\n', '\n')
}

/** What a file imports: packages by name, and other files by their path in the repository. */
export function importsOf(path: string): readonly string[] {
  const statements = read(path).matchAll(/^(?:import|export)\b[^'"=()]*?\bfrom '([^']+)'|^import '([^']+)'/gm)
  const specifiers = [...statements].map((match) => match[1] ?? (match[2] as string))
  return specifiers.map((to) => (to.startsWith('.') ? posix.join(path, '..', to) : to))
}
