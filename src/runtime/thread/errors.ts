import { reasonOf } from '../../errors.ts'
import type { PlainError } from '../plain-error.ts'

const INLINE = 'or set thread: false'

export function cannotStart(cause: unknown): PlainError {
  const reason = reasonOf(cause)
  const remedy = /ACCESS_DENIED|NotCapable|Requires \w+ access/.test(reason)
    ? 'allow it (Node: --allow-worker)'
    : /INIT_FAILED|OUT_OF_MEMORY|EMFILE|EAGAIN/.test(reason)
      ? 'raise the limits on threads, memory and open files'
      : 'use a runtime and flags that support worker threads'
  return {
    code: 'ROLLCALL_THREAD',
    message: `the protocol thread cannot start (${reason}); ${remedy}, ${INLINE}`,
    cause,
  }
}

export function died(cause: unknown): PlainError {
  const message = `the protocol thread has died (${reasonOf(cause)}), and peers will find this member failed`
  return { code: 'ROLLCALL_THREAD', message: `${message}; start a new Cluster, ${INLINE}`, cause }
}

export function overflowed(limit: number): PlainError {
  const message = `more than ${limit} membership events waited for the blocked event loop`
  return { code: 'ROLLCALL_OVERFLOW', message: `${message}; start a new Cluster with a lower hungAfterMs` }
}
