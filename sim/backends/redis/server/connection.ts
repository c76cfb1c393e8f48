/** Runs and records the commands of one client. */
import type { Socket } from 'node:net'
import { setImmediate as nextEvent } from 'node:timers/promises'
import { clientLog } from '../../../service/backend-channel.ts'
import { commandText, replyText } from './command-text.ts'
import { core, type SessionOptions } from './core.ts'
import { nameOf, warnOfMissingSubcommand } from './missing-commands.ts'
import { takePublicationNote } from './publications.ts'
import { SocketTransport } from './transport.ts'

const RUNS_LUA = /^(?:EVAL|FCALL)/
const LOGIN = /^(?:AUTH|HELLO|SELECT|CLIENT)$/
/** Clients send these at each login, so they would fill the lines after a fault. */
const UNRECORDED = /^CLIENT (?:SETINFO|MAINT_NOTIFICATIONS) /i

export function serve(socket: Socket, shared: SessionOptions): void {
  const log = clientLog(socket.remoteAddress)
  const transport = new SocketTransport(socket)
  const clientAddress = `${socket.remoteAddress}:${socket.remotePort}`
  const session = new core.ClientSession({ ...shared, clientAddress, closeConnection: () => transport.close() })
  // A blocked command must not take another item.
  transport.signal.addEventListener('abort', () => session.close())

  let isLoggingIn = true
  let luaLoaded: Promise<unknown> | undefined
  const execute = session.execute.bind(session)
  session.execute = async (command, args) => {
    const name = nameOf(command)
    // Loading takes several events. Within a transaction, a crash could then leave half of it done.
    if (RUNS_LUA.test(name)) await (luaLoaded = shared.server.getLuaRuntime())
    const text = commandText(name, args)
    // ioredis asks at each login whether the server is ready.
    const isReadyCheck = isLoggingIn && text === 'INFO'
    isLoggingIn &&= LOGIN.test(name)
    const recordReply = isReadyCheck || UNRECORDED.test(text) ? undefined : log.query(text)
    const result = await execute(command, args)
    recordReply?.(replyText(name, args, result.value) + takePublicationNote(session, name))
    warnOfMissingSubcommand(name, args, result)
    return result
  }

  const closeAfterCommands = async (): Promise<void> => {
    await nextEvent()
    await Promise.allSettled([luaLoaded])
    await nextEvent()
    transport.close()
  }
  for (const event of ['end', 'error']) socket.on(event, () => void closeAfterCommands())
  void new core.Resp2SessionAdapter({ transport, session, logger: console }).run()
}
