/** A file that is replaced atomically, through a temporary file beside it. Several processes may share it. */
import { randomBytes } from 'node:crypto'
import type { Stats } from 'node:fs'
import { chmod, type FileHandle, lchown, open, readdir, readlink, realpath, rename, rm, stat } from 'node:fs/promises'
import { basename, dirname, isAbsolute, join, resolve, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { decodeText } from '../input/text.ts'
import type { StoredFile } from '../runtime/surroundings.ts'

const TEMPORARY_SUFFIX = /^\.[\da-f]{12}\.tmp$/

/** A younger temporary file may belong to another process that is still writing. */
const ABANDONED_AFTER_MS = 60_000

/** Node's permission model disables `fdatasync` whatever it allows, and some file systems lack it. */
const SYNC_UNAVAILABLE: ReadonlySet<string | undefined> = new Set(['ERR_ACCESS_DENIED', 'EINVAL', 'ENOSYS', 'ENOTSUP'])

const PERMISSION_BITS = 0o777
const SAME_OWNER = -1

export function storedFile(location: string): StoredFile {
  // Resolved now, as the process may change its directory later.
  const path = /^file:/i.test(location) ? fileURLToPath(location) : resolve(location)
  let isSwept = false
  let linkTarget: string | undefined
  return {
    path,
    get linkTarget() {
      return linkTarget
    },
    read: (limitBytes) => read(path, limitBytes).catch(undefinedIfMissing),
    async replace(text) {
      const target = await targetOf(path)
      linkTarget = target === path ? undefined : target
      await replace(target, text)
      if (isSwept) return
      isSwept = true
      await removeAbandoned(target).catch(() => {})
    },
  }
}

/** Follows symbolic links, also to a file that does not exist yet, because a rename would replace the link. */
async function targetOf(path: string): Promise<string> {
  // This rejects a loop of links.
  const real = await realpath(path).catch(undefinedIfMissing)
  if (real !== undefined) return real
  const link = await readlink(path).catch(() => undefined)
  if (link === undefined) return path
  // `join` would cancel `..` against a folder that may itself be a link.
  const next = isAbsolute(link) ? link : `${dirname(path)}${sep}${link}`
  const folder = await realpath(dirname(next)).catch(undefinedIfMissing)
  return folder === undefined ? next : targetOf(join(folder, basename(next)))
}

async function read(path: string, limitBytes: number): Promise<string> {
  // Opening a pipe would block a thread, and a device such as /dev/null must never be replaced.
  if (!(await stat(path)).isFile()) throw new Error('not a regular file')
  const file = await open(path)
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(limitBytes), 0, limitBytes, 0)
    return decodeText(buffer.subarray(0, bytesRead))
  } finally {
    await file.close()
  }
}

async function replace(path: string, text: string): Promise<void> {
  const temporary = `${path}.${randomBytes(6).toString('hex')}.tmp`
  const previous = await stat(path).catch(undefinedIfMissing)
  const file = await open(temporary, 'wx', previous && previous.mode & PERMISSION_BITS)
  try {
    try {
      if (previous !== undefined) await copyAccess(previous, file, temporary)
      await file.writeFile(text)
      // Otherwise a power cut could persist the rename without the contents.
      await file.datasync().catch((cause: NodeJS.ErrnoException) => {
        if (!SYNC_UNAVAILABLE.has(cause.code)) throw cause
      })
    } finally {
      await file.close()
    }
    await rename(temporary, path)
  } catch (cause) {
    await rm(temporary, { force: true }).catch(() => {})
    throw cause
  }
  await syncFolder(dirname(path)).catch(() => {})
}

/** Makes the folder's entries survive a power cut. Rejects where a folder cannot be synced, as on Windows. */
export async function syncFolder(path: string): Promise<void> {
  await using folder = await open(path)
  await folder.sync()
}

/** Copies owner, group and mode, as far as this process and the file system can. Never rejects. */
async function copyAccess({ uid, gid, mode }: Stats, file: FileHandle, path: string): Promise<void> {
  // Only root may give a file away, but any member of a group may assign that.
  await lchown(path, uid, gid)
    .catch(() => lchown(path, SAME_OWNER, gid))
    .catch(() => {})
  // This restores what the umask removed. Node's permission model allows it only by path.
  await file
    .chmod(mode & PERMISSION_BITS)
    .catch(() => chmod(path, mode & PERMISSION_BITS))
    .catch(() => {})
}

/** Removes the temporary files of processes that were killed while they wrote. */
async function removeAbandoned(path: string): Promise<void> {
  const [folder, name] = [dirname(path), basename(path)]
  for (const entry of await readdir(folder)) {
    if (!entry.startsWith(name) || !TEMPORARY_SUFFIX.test(entry.slice(name.length))) continue
    const temporary = join(folder, entry)
    if (Date.now() - (await stat(temporary)).mtimeMs >= ABANDONED_AFTER_MS) await rm(temporary)
  }
}

function undefinedIfMissing(cause: unknown): undefined {
  if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw cause
  return undefined
}
