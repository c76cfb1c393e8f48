/** The files that each release wrote, as one compressed JSON object from path to text. `write.ts` makes it. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib'
import { ROOT } from '../../repository.ts'
import type { Release } from '../builds.ts'

export type Files = Readonly<Record<string, string>>

function archiveOf(release: Release): string {
  return join(ROOT, `test/compatibility/stored/${release}.json.br`)
}

export function readArchive(release: Release): Files {
  return JSON.parse(brotliDecompressSync(readFileSync(archiveOf(release))).toString())
}

/** Fails if the release has an archive already. */
export function writeArchive(release: Release, files: Files): void {
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9 }
  writeFileSync(archiveOf(release), brotliCompressSync(JSON.stringify(files), { params }), { flag: 'wx' })
}

/** The paths and texts of the files below a folder, of which there must be some. */
export function filesIn(files: Files, folder: string): [path: string, text: string][] {
  const found = Object.entries(files).filter(([path]) => path.startsWith(`${folder}/`))
  if (found.length === 0) throw new Error(`The archive has no folder ${folder}`)
  return found
}
