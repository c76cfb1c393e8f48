/** The datagrams of direct messages for 0.2 peers, and of replies to `askAll`. */
import type { Instance } from '../../../protocol/types.ts'
import {
  ARRAY_WIDTH,
  type Bodies,
  BYTE_WIDTH,
  bytesWidth,
  ID_WIDTH,
  textWidth,
  UINT32_WIDTH,
} from '../../../wire/body.ts'
import { idBytes, idOf, isUint32 } from '../../../wire/fields.ts'
import { readDatagramPayload } from '../../payload/datagram.ts'

export type DirectMessage =
  | {
      /** The kind of message. */
      readonly kind: 'message'
      /** Identifies it among the messages of its sender. */
      readonly number: number
      /** The instance that it is addressed to. */
      readonly targetInstance: Instance
      /** Whether it is a request. */
      readonly asks: boolean
      /** The encoded payload. */
      readonly data: Uint8Array
    }
  | {
      /** The kind of message. */
      readonly kind: 'answer'
      /** The number of the request. */
      readonly number: number
      /** The instance that it is addressed to. */
      readonly targetInstance: Instance
      /** Whether the request came from `askAll()`. */
      readonly toAll: boolean
      /** The encoded payload. */
      readonly data: Uint8Array
    }

export const DIRECT_BODIES: Bodies<DirectMessage['kind']> = {
  message: {
    number: 14,
    width,
    fields: (sender, { number, targetInstance, asks, data }) => [sender, number, idBytes(targetInstance), asks, data],
    read: ([, number, instance, asks, data]) => {
      const digits = idOf(instance)
      const payload = readDatagramPayload(data)
      if (!isUint32(number) || digits === undefined || typeof asks !== 'boolean' || payload === undefined)
        return undefined
      return { kind: 'message', number, targetInstance: digits as Instance, asks, data: payload }
    },
  },
  answer: {
    number: 15,
    width,
    fields: (sender, { number, targetInstance, toAll, data }) => [sender, number, idBytes(targetInstance), toAll, data],
    read: ([, number, instance, toAll, data]) => {
      const digits = idOf(instance)
      const payload = readDatagramPayload(data)
      if (!isUint32(number) || digits === undefined || typeof toAll !== 'boolean' || payload === undefined)
        return undefined
      return { kind: 'answer', number, targetInstance: digits as Instance, toAll, data: payload }
    },
  },
}

function width(sender: string, { data }: DirectMessage): number {
  return ARRAY_WIDTH + textWidth(sender) + UINT32_WIDTH + ID_WIDTH + BYTE_WIDTH + bytesWidth(data.length)
}
