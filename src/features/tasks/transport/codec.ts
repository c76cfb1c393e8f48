/** The datagrams that carry the statements of `rollcall/tasks`. src/features/tasks/README.md specifies them. */
import { isBytes } from '../../../input/realm.ts'
import type { Instance } from '../../../protocol/types.ts'
import {
  ARRAY_WIDTH,
  type Bodies,
  bytesWidth,
  ID_WIDTH,
  LONG_ARRAY_WIDTH,
  textWidth,
  UINT32_WIDTH,
} from '../../../wire/body.ts'
import { type Fields, idBytes, idOf, isCursor, isSafeUint, isUint } from '../../../wire/fields.ts'

/** With the longest names, such a part still fits into a small datagram, and so does an ack with that many users. */
export const PART_BYTES = 912
export const USERS_LIMIT = 88

/** The largest statement has four times 65,536 numbers. */
const PARTS_LIMIT = 2304

/** In place of a name: an empty statement that asks for the peer's `users`. */
export const HELLO = ''

interface TasksHeader {
  /** The instance that it is addressed to. */
  readonly targetInstance: Instance
  /** The name of the tasks, or empty for a hello. */
  readonly name: string
  /** Identifies the statement. A higher one replaces it. */
  readonly serial: number
  /** When the part left, in whole milliseconds of its sender's clock. Its ack repeats that. */
  readonly sentAt: number
}

/** A part of a statement. */
export interface TasksPart extends TasksHeader {
  /** The kind of message. */
  readonly kind: 'tasks-part'
  /** Its position, from 0. */
  readonly index: number
  /** How many parts the statement has. */
  readonly count: number
  /** Its share of the statement. */
  readonly bytes: Uint8Array
}

/** Answers each part. */
export interface TasksAck extends TasksHeader {
  /** The kind of message. */
  readonly kind: 'tasks-ack'
  /** The first part that is still needed. */
  readonly next: number
  /** Present if the sender is no host of these tasks: the latest serial that it has used. */
  readonly idleAt: number | undefined
  /** For a hello: the other peers that use tasks. */
  readonly users: readonly Instance[]
}

export type TasksMessage = TasksPart | TasksAck

const NUMBER_WIDTH = 9

export const TASKS_BODIES: Bodies<TasksMessage['kind']> = {
  'tasks-part': {
    number: 28,
    width: (sender, part) => headerWidth(sender, part) + 2 * UINT32_WIDTH + bytesWidth(part.bytes.length),
    fields: (sender, part) => [...headerFields(sender, part), part.index, part.count, part.bytes],
    read: (fields) => {
      const header = readHeader(fields)
      const [index, count, bytes] = fields.slice(5)
      if (!isUint(count, PARTS_LIMIT) || !isUint(index, count - 1) || !isBytes(bytes)) return undefined
      return header && { kind: 'tasks-part', ...header, index, count, bytes: new Uint8Array(bytes) }
    },
  },
  'tasks-ack': {
    number: 29,
    width: (sender, ack) =>
      headerWidth(sender, ack) + UINT32_WIDTH + NUMBER_WIDTH + LONG_ARRAY_WIDTH + ID_WIDTH * ack.users.length,
    fields: (sender, ack) => [...headerFields(sender, ack), ack.next, ack.idleAt ?? null, ack.users.map(idBytes)],
    read: (fields) => {
      const header = readHeader(fields)
      const [next, idleAt, list] = fields.slice(5)
      if (!isUint(next, PARTS_LIMIT) || !(idleAt === null || isSafeUint(idleAt)) || !Array.isArray(list))
        return undefined
      const users = list.map(idOf) as (Instance | undefined)[]
      if (!users.every((user) => user !== undefined)) return undefined
      return header && { kind: 'tasks-ack', ...header, next, idleAt: idleAt ?? undefined, users }
    },
  },
}

function headerWidth(sender: string, { name }: TasksHeader): number {
  return ARRAY_WIDTH + textWidth(sender) + ID_WIDTH + textWidth(name) + 2 * NUMBER_WIDTH
}

function headerFields(sender: string, { targetInstance, name, serial, sentAt }: TasksHeader): Fields {
  return [sender, idBytes(targetInstance), name, serial, sentAt]
}

function readHeader([, instance, name, serial, sentAt]: Fields): TasksHeader | undefined {
  const targetInstance = idOf(instance) as Instance | undefined
  if (targetInstance === undefined || !isCursor(name) || !isSafeUint(serial) || !isSafeUint(sentAt)) return undefined
  return { targetInstance, name, serial, sentAt }
}
