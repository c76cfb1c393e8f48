/** Under `NODE_V8_COVERAGE`, rewrites what V8 reports for the scripts of programs into the coverage of their files. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import type { Profiler } from 'node:inspector'
import { basename, join, resolve } from 'node:path'
import v8 from 'node:v8'
import workerThreads from 'node:worker_threads'
import { runHandler } from '../../service/owner.ts'
import { mainGlobal } from '../realms.ts'
import { DEFAULT_EXPORT } from './declarations.ts'
import { type ModuleScript, scripts, type Source } from './scripts.ts'
import { linesOf, sourceMapOf, urlOf } from './source-maps.ts'

interface CoverageFile {
  result: Profiler.ScriptCoverage[]
  'source-map-cache'?: Record<string, object>
}

export function translateCoverageAtExit(): void {
  const { process } = mainGlobal
  const setting = process.env['NODE_V8_COVERAGE']
  if (!setting) return
  const directory = resolve(setting)
  const ownFile = new RegExp(`^coverage-${process.pid}-\\d+-${workerThreads.threadId}\\.json$`)
  // The report of `node --test` misplaces ranges in compiled TypeScript, or fails on them.
  const origins: Source['origin'][] = basename(directory).startsWith('node-coverage-') ? ['file'] : ['file', 'compiler']
  process.on('exit', () =>
    runHandler(() => {
      if (scripts.size === 0) return
      // Node writes its own file after the last listener. This resets the counters, so nothing is counted twice.
      v8.takeCoverage()
      for (const name of readdirSync(directory)) if (ownFile.test(name)) translateFile(join(directory, name), origins)
    }),
  )
}

function translateFile(path: string, origins: readonly Source['origin'][]): void {
  const file = JSON.parse(readFileSync(path, 'utf8')) as CoverageFile
  for (const covered of file.result) {
    const script = scripts.get(covered.url)
    if (script === undefined || !origins.includes(script.source.origin)) continue
    const { source } = script
    // Tools merge by URL, and the test may have loaded the same file through another compiler.
    covered.url = source.origin === 'compiler' ? urlOf(source).replace(/\.\w+$/, '.compiled$&') : urlOf(source)
    covered.functions = translateFunctions(covered.functions, script)
    const data = sourceMapOf(source)
    if (data === undefined) continue
    file['source-map-cache'] ??= {}
    file['source-map-cache'][covered.url] = { lineLengths: linesOf(source.text).map(({ length }) => length), data }
  }
  file.result = file.result.filter(({ functions }) => functions.length > 0)
  writeFileSync(path, JSON.stringify(file))
}

/** The innermost function around the whole source becomes its top level. The rest of the wrapper is dropped. */
function translateFunctions(functions: Profiler.FunctionCoverage[], script: ModuleScript): Profiler.FunctionCoverage[] {
  const { length } = script.source.text
  const clamp = (offset: number): number => Math.min(Math.max(script.sourceOffset(offset), 0), length)
  const topLevel = functions.findLastIndex(({ ranges: [whole] }) => {
    return (
      whole !== undefined && script.sourceOffset(whole.startOffset) < 0 && script.sourceOffset(whole.endOffset) > length
    )
  })
  return functions
    .slice(Math.max(topLevel, 0))
    .map((each) => ({
      ...each,
      functionName: each.functionName.replace(DEFAULT_EXPORT, 'default'),
      ranges: each.ranges
        .map(({ startOffset, endOffset, count }) => ({
          startOffset: clamp(startOffset),
          endOffset: clamp(endOffset),
          count,
        }))
        .filter(({ startOffset, endOffset }) => startOffset < endOffset),
    }))
    .filter(({ ranges }) => ranges.length > 0)
}
