import type { ErrorCode } from '../../errors.ts'
import type { Warnings } from '../../runtime/warnings.ts'

/** Emits a warning, unless one with the same key was emitted recently. */
export type Warn = (
  key: Parameters<Warnings['warn']>[0],
  code: ErrorCode,
  message: string,
  options?: ErrorOptions,
) => void
