import { Socket } from 'node:dgram'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { FLOW_EXPIRY_MS, Paths, PATHS_LIMIT, TRIAL_AFTER_MS } from '../../src/net/paths.ts'
import { SPARE_SOCKETS_LIMIT, SpareSockets } from '../../src/net/spare-sockets.ts'
import { bound, bytesOf, deaf, Inbox, socketsBoundFromNowOn } from './sockets.ts'

const PEER = { host: '127.0.0.1', port: 7390 }

function afterTrial() {
  let opened = 0
  const paths = new Paths<string>('main', { fresh: () => `spare ${++opened}`, retain: () => true })
  expect(paths.socketsForRequest(PEER, 0)).toEqual(['main'])
  expect(paths.socketsForRequest(PEER, TRIAL_AFTER_MS)).toEqual(['main', 'spare 1'])
  return paths
}

describe('a silent destination', () => {
  it('gets at most one copy per interval', () => {
    expect(afterTrial().socketsForRequest(PEER, 2 * TRIAL_AFTER_MS - 1)).toEqual(['main'])
  })

  it.each([
    ['main', 'spare 1'],
    ['spare 1', 'main'],
  ])('stays direct if it replies to %s, then %s', (...sockets) => {
    const paths = afterTrial()
    for (const socket of sockets) paths.received(PEER, socket, 600)
    expect(paths.socketFor(PEER)).toBe('main')
  })

  it('gets nothing from the main port until the stale flow has expired', () => {
    const paths = afterTrial()
    paths.received(PEER, 'spare 1', 600)
    expect(paths.socketFor(PEER)).toBe('spare 1')
    expect(paths.socketsForRequest(PEER, FLOW_EXPIRY_MS)).toEqual(['spare 1'])
    expect(paths.socketsForRequest(PEER, FLOW_EXPIRY_MS + 600)).toEqual(['main', 'spare 1'])
  })

  it('gets another detour when the first goes stale too', () => {
    const paths = afterTrial()
    paths.received(PEER, 'spare 1', 600)
    paths.socketsForRequest(PEER, 1000)
    expect(paths.socketsForRequest(PEER, 2000)).toEqual(['spare 1', 'spare 2'])
    paths.received(PEER, 'spare 2', 2001)
    expect(paths.socketFor(PEER)).toBe('spare 2')
  })

  it.each([
    [false, 0],
    [true, 1],
  ])('with mayCopy %s causes %i fresh ports', async (mayCopy, ports) => {
    const [sender, peer] = [await bound(deaf), await bound(deaf)]
    const spares = socketsBoundFromNowOn()
    const clock = vi.spyOn(performance, 'now')
    for (const now of [0, TRIAL_AFTER_MS]) {
      clock.mockReturnValue(now)
      sender.send(peer.bound, bytesOf('x'), 'ping', mayCopy ? () => bytesOf('y') : undefined)
    }
    clock.mockRestore()
    expect(spares).toHaveLength(ports)
  })

  it('is evicted at the limit', () => {
    const paths = afterTrial()
    for (let port = 1; port <= PATHS_LIMIT; port++) paths.socketsForRequest({ ...PEER, port }, 600)
    expect(paths.socketsForRequest(PEER, 2000)).toEqual(['main'])
  })
})

describe('spare sockets', () => {
  it('carry requests and replies while the main send buffer is full', async () => {
    const sockets = socketsBoundFromNowOn()
    const [replies, requests] = [new Inbox(), new Inbox()]
    const [sender, peer] = [await bound(replies), await bound(requests)]
    vi.spyOn(sockets[0]!, 'getSendQueueCount').mockReturnValue(1)
    sender.send(peer.bound, bytesOf('request'))
    await requests.until(() => requests.datagrams.length === 1)
    const { from } = requests.datagrams[0]!
    expect(from.port).not.toBe(sender.bound.port)
    peer.send(from, bytesOf('reply'))
    await replies.until(() => replies.datagrams.length === 1)
  })

  it('take stream data only if other datagrams have filled the send buffer', async () => {
    const sockets = socketsBoundFromNowOn()
    const [sender, peer] = [await bound(deaf), await bound(deaf)]
    const sendData = () => sender.send(peer.bound, bytesOf('x'), { kind: 'stream' })
    const queued = vi.spyOn(sockets[0]!, 'getSendQueueCount').mockReturnValueOnce(0).mockReturnValue(1)
    for (let sent = 0; sent < 3; sent++) sendData()
    expect(sockets).toHaveLength(2)
    queued.mockReturnValueOnce(0).mockReturnValueOnce(0)
    sender.send(peer.bound, bytesOf('ping'))
    sendData()
    expect(sockets).toHaveLength(3)
  })

  it('are bounded, and close with the transport', async () => {
    const [sender, peer] = [await bound(deaf), await bound(deaf)]
    const spares = socketsBoundFromNowOn()
    const blocked = vi.spyOn(Socket.prototype, 'getSendQueueCount').mockReturnValue(1)
    onTestFinished(() => blocked.mockRestore())
    for (let sent = 0; sent < 2 * SPARE_SOCKETS_LIMIT; sent++) sender.send(peer.bound, bytesOf('x'))
    expect(spares).toHaveLength(SPARE_SOCKETS_LIMIT)
    await sender.close()
    for (const spare of spares) expect(() => spare.address()).toThrow('Not running')
  })

  it('close when idle and leave no timer', () => {
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    const socket = new SpareSockets('127.0.0.1', { opened() {}, received() {} }).fresh()!
    vi.advanceTimersByTime(4000)
    expect(() => socket.address()).toThrow('Not running')
    expect(vi.getTimerCount()).toBe(0)
  })
})
