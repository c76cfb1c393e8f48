/** Installs the patches for work that leaves the JavaScript thread. */
import { patchCompression } from './compression.ts'
import { patchCryptography } from './cryptography.ts'
import { patchRefusals } from './refusals.ts'
import { patchSystem } from './system.ts'

export function answerThreads(): void {
  patchCompression()
  patchCryptography()
  patchSystem()
  patchRefusals()
}
