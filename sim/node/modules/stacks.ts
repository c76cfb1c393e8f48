/** Makes stacks name the files of programs, and follow their source maps. */
import type { SourceMap } from 'node:module'
import { fileURLToPath } from 'node:url'
import { presentOwner, runHandler } from '../../service/owner.ts'
import { GLOBALS, NodeModule } from '../realms.ts'
import { type ModuleScript, scripts } from './scripts.ts'
import { linesOf, sourceMapOf } from './source-maps.ts'

type Format = (error: Error, sites: NodeJS.CallSite[]) => unknown

const maps = new WeakMap<ModuleScript, SourceMap | undefined>()

const isolated = new WeakSet<Format>()

/**
 * Makes the formatter that all hosts share run outside them. That of Jest 29 sorts a source map with `Math.random` when it first needs
 * it. A test may install another at any time, so each new process calls this.
 */
export function isolateStackFormatter(): void {
  runHandler(() => {
    for (const { Error } of GLOBALS) {
      const format: Format | undefined = Reflect.get(Error, 'prepareStackTrace')
      if (typeof format !== 'function' || isolated.has(format)) continue
      const outside: Format = (error, sites) =>
        presentOwner() === undefined ? format(error, sites) : runHandler(() => format(error, sites))
      isolated.add(outside)
      Error.prepareStackTrace = outside
    }
  })
}

export function patchStacks(): void {
  for (const { Error } of GLOBALS) {
    const format: Format = Error.prepareStackTrace ?? formatPlainly
    Error.prepareStackTrace = (error, sites) => {
      if (!sites.some(scriptOf)) return format(error, sites)
      // Node or the test runner still formats the other frames, with the source maps that it knows.
      const heading = String(format(error, []))
      const frames = sites.map((site) => {
        const script = scriptOf(site)
        return script === undefined ? String(format(error, [site])).slice(heading.length) : frameOf(site, script)
      })
      return heading + frames.join('')
    }
  }
}

function formatPlainly(error: Error, sites: NodeJS.CallSite[]): string {
  return [Error.prototype.toString.call(error), ...sites.map(describe)].join('\n    at ')
}

/** V8's own text for a frame, which Node's types leave out. */
function describe(site: { toString(): string }): string {
  return site.toString()
}

function scriptOf(site: NodeJS.CallSite): ModuleScript | undefined {
  return scripts.get(site.getScriptNameOrSourceURL() ?? '')
}

function frameOf(site: NodeJS.CallSite, script: ModuleScript): string {
  const inScript = `${site.getScriptNameOrSourceURL()}:${site.getLineNumber()}:${site.getColumnNumber()}`
  return `\n    at ${describe(site).replace(inScript, () => locate(site, script))}`
}

function locate(site: NodeJS.CallSite, script: ModuleScript): string {
  const { text, filename } = script.source
  const offset = Math.max(0, script.sourceOffset(site.getPosition()))
  const line = site.getLineNumber() ?? 1
  const column = linesOf(text.slice(text.lastIndexOf('\n', offset - 1) + 1, offset)).at(-1)?.length ?? 0
  const entry = mapOf(script)?.findEntry(line - 1, column)
  if (entry === undefined || !('originalSource' in entry) || entry.originalSource === undefined)
    return `${filename}:${line}:${column + 1}`
  const { originalSource, originalLine, originalColumn } = entry
  const file = originalSource.startsWith('file:///') ? fileURLToPath(originalSource) : originalSource
  return `${file}:${originalLine + 1}:${originalColumn + 1}`
}

function mapOf(script: ModuleScript): SourceMap | undefined {
  if (!maps.has(script)) {
    const payload = runHandler(() => sourceMapOf(script.source))
    maps.set(script, payload && new NodeModule.SourceMap(payload))
  }
  return maps.get(script)
}
