/** `console.time`, `timeLog` and `timeEnd`, with labels per process and durations in virtual time. */
import nodeConsole from 'node:console'
import { answer, type SimulatedNode } from '../answers.ts'
import { perProcess } from '../patching.ts'

/** Start times by console and label. Bound: the labels that the process has not ended. */
const consolesOf = perProcess(() => new WeakMap<Console, Map<string, number>>())

function labelsOf(node: SimulatedNode, target: Console): Map<string, number> {
  const labels = consolesOf(node).get(target) ?? new Map<string, number>()
  consolesOf(node).set(target, labels)
  return labels
}

export function patchConsoleTimers(): void {
  // Test runners and programs have their own global console. Existing consoles have bound methods; later ones bind those of the prototype.
  for (const existing of new Set([globalThis.console, nodeConsole])) patch(existing, () => globalThis.console)
  patch(nodeConsole.Console.prototype, (self) => self)
}

function patch(holder: Console, targetOf: (self: Console) => Console): void {
  answer<Console, unknown[]>(holder, 'time', (node, [name = 'default'], self) => {
    const label = String(name)
    const labels = labelsOf(node, targetOf(self))
    if (labels.has(label)) process.emitWarning(`Label '${label}' already exists for console.time()`)
    else labels.set(label, node.now())
  })
  for (const method of ['timeLog', 'timeEnd']) {
    answer<Console, unknown[]>(holder, method, (node, [name = 'default', ...data], self) => {
      const label = String(name)
      const labels = labelsOf(node, targetOf(self))
      const startMs = labels.get(label)
      if (startMs === undefined) return process.emitWarning(`No such label '${label}' for console.${method}()`)
      if (method === 'timeEnd') labels.delete(label)
      targetOf(self).log('%s: %s', label, formatDuration(node.now() - startMs), ...(method === 'timeLog' ? data : []))
    })
  }
}

function formatDuration(ms: number): string {
  if (ms < 1000) return `${Number(ms.toFixed(3))}ms`
  if (ms < 60_000) return `${(ms / 1000).toFixed(3)}s`
  const seconds = ((ms % 60_000) / 1000).toFixed(3).padStart(6, '0')
  const minutes = Math.floor(ms / 60_000)
  if (minutes < 60) return `${minutes}:${seconds} (m:ss.mmm)`
  return `${Math.floor(minutes / 60)}:${String(minutes % 60).padStart(2, '0')}:${seconds} (h:mm:ss.mmm)`
}
