/** Copies the data directories of nodes, which may be running. */
import { constants } from 'node:fs'
import { cp, readdir, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { removePath, retryWhileInUse } from '../../platform/files.ts'
import { onTermination } from '../../platform/signals.ts'
import { control, type ProcessInfo, setPaused } from './processes.ts'

/**
 * Excludes the disk reserve and LevelDB's lock file from a copy. Nodes recreate both, and Windows cannot read the lock
 * file of a running node.
 */
const isCopied = (path: string): boolean => !['samsa-reserve', 'LOCK'].includes(basename(path))

const maxCopies = 10

/**
 * Runs `work` while the nodes are paused. Their files then look as they would after a simultaneous crash, which loses
 * no acknowledged record. Throws Failure.
 */
export async function whilePaused(
  dir: string,
  nodes: readonly ProcessInfo[],
  work: () => Promise<void>,
): Promise<void> {
  const running = nodes.filter(({ paused }) => !paused)
  const resumeAtExit = (): void => void Promise.allSettled(running.map((node) => control(node, 'resume')))
  // Ignore signals, because exiting now would leave the nodes paused.
  const stopIgnoring = onTermination(() => undefined)
  process.once('exit', resumeAtExit)
  const pauses = running.map((node) => setPaused(dir, node, true))
  try {
    await Promise.all(pauses)
    await work()
  } finally {
    await Promise.allSettled(pauses)
    await Promise.allSettled(running.map((node) => setPaused(dir, node, false)))
    process.off('exit', resumeAtExit)
    stopIgnoring()
  }
}

/**
 * Copies the directory of a stopped or paused node, using copy-on-write where the file system supports it. A pause
 * through the control channel does not stop LevelDB's compaction thread, so the copy is repeated if a file has changed.
 */
export async function copyDataDirectory(from: string, to: string): Promise<void> {
  const options = { recursive: true, dereference: true, mode: constants.COPYFILE_FICLONE, filter: isCopied }
  for (let copies = 1; ; copies++) {
    const before = await fingerprint(from)
    const copy = retryWhileInUse(() => cp(from, to, options))
    await copy.catch(() => undefined)
    if ((await fingerprint(from)) === before) return copy
    if (copies === maxCopies) throw new Error(`${from} kept changing while it was copied`)
    await removePath(to)
  }
}

/** Returns a string that changes whenever a file of the directory is created, deleted or written to. */
async function fingerprint(directory: string): Promise<string> {
  const names = (await readdir(directory, { recursive: true }).catch(() => [])).sort()
  const files = names.map(async (name) => {
    const stats = await stat(join(directory, name)).catch(() => undefined)
    return `${name} ${stats?.size} ${stats?.mtimeMs}`
  })
  return (await Promise.all(files)).join('\n')
}
