/** Reads the source map that a module names in its last comment. */
import type { SourceMapPayload } from 'node:module'
import { isAbsolute } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { readText } from './file-view.ts'
import type { Source } from './scripts.ts'

const MAP_COMMENT = /^\/\/[#@] sourceMappingURL=(\S+)\s*$/gm

export function urlOf({ filename }: Source): string {
  return isAbsolute(filename) ? pathToFileURL(filename).href : filename
}

/** Its sources are absolute URLs. As in Node, a missing or malformed map is ignored. */
export function sourceMapOf(source: Source): SourceMapPayload | undefined {
  const reference = [...source.text.matchAll(MAP_COMMENT)].at(-1)?.[1]
  if (reference === undefined) return undefined
  try {
    const isInline = reference.startsWith('data:')
    const base = new URL(isInline ? '' : reference, urlOf(source))
    const json = isInline
      ? Buffer.from(reference.slice(reference.indexOf(',') + 1), 'base64').toString()
      : readText(fileURLToPath(base))
    const map = JSON.parse(json) as SourceMapPayload
    if (typeof map.mappings !== 'string') return undefined
    // A compiler gets one file, and may be told a wrong root by the project's configuration.
    if (source.origin === 'compiler') return { ...map, sourceRoot: '', sources: [urlOf(source)] }
    const root = map.sourceRoot ? map.sourceRoot.replace(/\/?$/, '/') : ''
    return { ...map, sourceRoot: '', sources: map.sources.map((each) => new URL(root + each, base).href) }
  } catch {
    return undefined
  }
}

/** The lines as V8 counts them. */
export function linesOf(text: string): string[] {
  return text.split(/[\n\u2028\u2029]/)
}
