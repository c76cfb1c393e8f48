/** The files that each release wrote, as one compressed JSON object from path to text. `write.ts` makes it. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib'
import { ROOT } from '../../repository.ts'

export type Files = Readonly<Record<string, string>>

const FOLDER = join(ROOT, 'test/compatibility/stored')

/** The releases that have an archive, oldest first. */
export const ARCHIVED: readonly string[] = readdirSync(FOLDER)
  .filter((name) => name.endsWith('.json.br'))
  .map((name) => name.replace('.json.br', ''))
  .toSorted((one, other) => one.localeCompare(other, 'en', { numeric: true }))

function archiveOf(release: string): string {
  return join(FOLDER, `${release}.json.br`)
}

export function readArchive(release: string): Files {
  return JSON.parse(brotliDecompressSync(readFileSync(archiveOf(release))).toString())
}

/** Fails if the release has an archive already. */
export function writeArchive(release: string, files: Files): void {
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9 }
  writeFileSync(archiveOf(release), brotliCompressSync(JSON.stringify(files), { params }), { flag: 'wx' })
}

/** Every file in a folder is a scenario. */
export function foldersOf(files: Files): string[] {
  return [...new Set(Object.keys(files).flatMap((path) => path.split('/').slice(0, -1)))]
}

/** The paths and texts of the files below a folder, of which there must be some. */
export function filesIn(files: Files, folder: string): [path: string, text: string][] {
  const found = Object.entries(files).filter(([path]) => path.startsWith(`${folder}/`))
  if (found.length === 0) throw new Error(`The archive has no folder ${folder}`)
  return found
}
