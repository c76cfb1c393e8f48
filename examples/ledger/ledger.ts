/**
 * A ledger that keeps deposits in a log, as such services are written: it confirms each only when it is safe on the disk. Nothing here knows
 * of a simulator: `simulate.ts` runs it in one all the same.
 */
import { randomUUID } from 'node:crypto'
import { type FileHandle, open } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Cluster, Method } from 'rollcall'

interface Deposit {
  /** Drawn by the client, so that both can name the deposit. */
  readonly reference: string
  readonly amount: number
}

function readDeposit(raw: unknown): Deposit {
  const { reference, amount } = Object(raw) as Partial<Deposit>
  if (typeof reference !== 'string' || typeof amount !== 'number') throw new TypeError('a deposit needs a reference and an amount')
  return { reference, amount }
}

function depositMethod(cluster: Cluster): Method<Deposit, void> {
  return cluster.method('deposit', { read: readDeposit })
}

/** Opens the log at this path, and makes it if there is none. */
export type OpenLog = (path: string) => Promise<FileHandle>

/** Resolves with the deposits, by reference, once those of the log are read. */
export async function openLedger(cluster: Cluster, folder: string, openLog: OpenLog): Promise<ReadonlyMap<string, number>> {
  const log = await openLog(join(folder, 'ledger.log'))
  const deposits = new Map<string, number>()
  for (const line of (await log.readFile('utf8')).split('\n')) {
    try {
      const { reference, amount } = JSON.parse(line) as Deposit
      deposits.set(reference, amount)
    } catch {
      // The disk has only a part of it, so nobody was told that it is kept.
    }
  }
  // If the disk is full, the error goes to the client.
  depositMethod(cluster).handle(async ({ reference, amount }) => {
    await log.appendFile(`\n${JSON.stringify({ reference, amount })}\n`) // what is left of others, before and behind, must not spoil it
    await log.sync()
    deposits.set(reference, amount)
  })
  return deposits
}

/** The bug: the log is synced with each deposit, but its name never is. When the power fails, the whole file may be gone. */
export const openFile: OpenLog = (path) => open(path, 'a+')

/** The name of a file belongs to its folder, so that is synced too. */
export const openFileAndSyncFolder: OpenLog = async (path) => {
  const log = await open(path, 'a+')
  const folder = await open(dirname(path))
  await folder.sync()
  await folder.close()
  return log
}

/** Resolves with the reference of the deposit once the ledger has confirmed it. */
export async function deposit(cluster: Cluster, amount: number, ledger: string): Promise<string> {
  const reference = randomUUID()
  await depositMethod(cluster).call(ledger, { reference, amount })
  return reference
}
