/** A row of the table, and the options with which the simulator runs it. */
import assert from 'node:assert/strict'
import { pathToFileURL } from 'node:url'
import type { Step } from '../../../sim/index.ts'
import { ORDINARY_KEY, ordinaryMetadata, podName } from '../../ordinary.ts'
import { asModule } from './code.ts'
import { Run } from './run.ts'

export interface Mistake {
  /** What to replace in the row's code. */
  readonly edit: readonly [from: string | RegExp, to: string]
  /** A scenario that shows it, and that the unchanged code passes. */
  readonly steps: readonly Step[]
  /** Of that scenario. Default: 1. */
  readonly seed?: number
  readonly finds: RegExp
}

export interface Pattern {
  /** What the page promises. The row's comments name its excuses, which the page must state. */
  readonly goal: string
  /** As the manual shows it. For an entry file, see `program`. */
  readonly code: string
  /** Called before each run. It returns the service of each host, which makes traffic and calls `run.check()`. */
  setUp(run: Run, code: string): ((host) => unknown) | void
  /** Default: three or four, and a deployment may add more. */
  readonly members?: number
  /** Members have a pod's name, a key and ordinary metadata, unless this replaces them. */
  options?(host: string): object
  /** Runs entry files in place of a service. `save` turns code into one, and takes the files that it imports. */
  program?(host: string, code: string, save: (code: string, imports?: Record<string, URL>) => URL): object
  /** Further options of the search. */
  readonly property?: { readonly backends?: object }
  readonly mistakes: Readonly<Record<string, Mistake>>
}

/** Each run ends with this much calm, so that a row which excuses the time after a fault still judges its end. */
const FINAL_CALM_MS = 12_000

export const nameOf = (host: string): string => podName(Number(host.slice(1)))

/** Options for `play` and `checkProperty`. */
export function optionsOf(pattern: Pattern, code: string, saveFile: (source: string) => string, onCheck = () => {}) {
  let [run, service] = []
  const files = new Map<string, URL>()
  function save(text: string, imports = {}): URL {
    const key = [text, ...Object.values(imports)].join('\n')
    const resolve = (file) => String(imports[file] ?? assert.fail(`the row does not provide ${file}`))
    if (!files.has(key)) files.set(key, pathToFileURL(saveFile(asModule(text, resolve))))
    return files.get(key)
  }
  const hosts = pattern.program
    ? { program: (host) => pattern.program(host, code, save) }
    : {
        service: (host) => service(host),
        options: (host) => ({
          name: nameOf(host),
          keys: [ORDINARY_KEY],
          metadata: ordinaryMetadata(host),
          ...pattern.options?.(host),
        }),
      }
  return {
    ...hosts,
    ...pattern.property,
    onSimulation(sim) {
      run = new Run(sim, Object.keys(pattern.property?.backends ?? {}), onCheck)
      service = pattern.setUp(run, code)
    },
    invariants: { [pattern.goal]: () => run.problem === undefined || assert.fail(run.problem) },
    finally: {
      'the cluster calms down': async (sim) => {
        run.isEnding = true
        await sim.runUntil(() => run.isCalm(FINAL_CALM_MS), { withinMs: 120_000 })
      },
    },
  }
}
