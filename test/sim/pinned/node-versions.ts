/** Runs built programs on other versions of Node. */
import { execFile } from 'node:child_process'

/** Far above what a trace of the cases takes. */
const MOST_BYTES = 256 * 1024 * 1024

export interface Version {
  readonly wanted: string
  /** What runs it, with the arguments that come first. */
  readonly program: readonly [file: string, ...first: string[]]
}

/** This very Node where it is of that version, else one from the registry for this platform. */
export function versionOf(wanted: string): Version {
  if (process.versions.node.split('.')[0] === wanted) return { wanted, program: [process.execPath] }
  const platform = process.platform === 'win32' ? 'win' : process.platform
  return { wanted, program: ['npx', '--yes', `node-${platform}-${process.arch}@${wanted}`] }
}

export function outputOf({ wanted, program: [file, ...first] }: Version, ...words: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(file, [...first, ...words], { maxBuffer: MOST_BYTES }, (error, output, errors) => {
      if (error === null) resolve(output)
      else reject(new Error(`Node ${wanted} cannot run ${words.join(' ')}: ${errors.trim() === '' ? error.message : errors}`))
    })
  })
}
