/** What each compiler gets. */
import type { CompilerOptions } from './tsconfig.ts'

export type Format = 'module' | 'commonjs'

/** A file to compile. */
export interface Unit {
  readonly path: string
  readonly text: string
  readonly format: Format
  /** Undefined without a `tsconfig.json`. */
  readonly project: CompilerOptions | undefined
}

export function definesClassFields({ useDefineForClassFields, target }: CompilerOptions): boolean {
  return Boolean(useDefineForClassFields ?? !/^es(?:[356]|201\d|202[01])$/i.test(String(target)))
}

/** Node cannot run preserved JSX, so that becomes `react`. */
export function runnableJsx({ jsx }: CompilerOptions): string {
  return /^react-jsx/i.test(String(jsx)) ? String(jsx).toLowerCase() : 'react'
}
