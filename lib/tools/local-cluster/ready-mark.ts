/**
 * Records whether a background node was ever ready, which determines how an empty data directory is formatted. The mark
 * is a file next to the data directory, so that it survives data loss. It is created before the first start and renamed
 * when the node is ready, because a rename succeeds even on a full disk.
 */
import { createReadStream, existsSync } from 'node:fs'
import { join } from 'node:path'
import { isMissing } from '../common/failure.ts'
import { logPath } from './cluster-files.ts'
import { renameDurably, writeDurably } from '../../platform/durable-files.ts'

/** The mark of a node that has never been ready. */
function startingPath(dir: string, nodeId: number): string {
  return join(dir, `node-${nodeId}.starting`)
}

/** The mark of a node that has been ready. */
function readyPath(dir: string, nodeId: number): string {
  return join(dir, `node-${nodeId}.ready`)
}

/** Returns both possible paths of a node's mark. */
export function readyMarkPaths(dir: string, nodeId: number): readonly string[] {
  return [startingPath(dir, nodeId), readyPath(dir, nodeId)]
}

/** Whether the node was ever ready. Creates a missing mark, so call it before each start. */
export async function wasEverReady(dir: string, nodeId: number): Promise<boolean> {
  if (existsSync(readyPath(dir, nodeId))) return true
  if (existsSync(startingPath(dir, nodeId))) return false
  // The node is new, or was created by an earlier release, which recorded readiness only in the log file.
  const isReady = await isInLog(logPath(dir, nodeId), '"node is ready"')
  await writeDurably(isReady ? readyPath(dir, nodeId) : startingPath(dir, nodeId), '')
  return isReady
}

/** Marks the node as ready. The node calls this itself, since the command that started it may be gone. */
export async function markReady(dir: string, nodeId: number): Promise<void> {
  try {
    await renameDurably(startingPath(dir, nodeId), readyPath(dir, nodeId))
  } catch (error) {
    // If the file is missing, the node has already been marked as ready.
    if (!isMissing(error)) throw error
  }
}

/** Returns whether a log file contains `text`. The file is read in chunks, since it may be larger than memory. */
async function isInLog(path: string, text: string): Promise<boolean> {
  let previous = ''
  try {
    for await (const chunk of createReadStream(path, { encoding: 'latin1', highWaterMark: 1 << 20 })) {
      const searched = previous + String(chunk)
      if (searched.includes(text)) return true
      previous = searched.slice(-text.length)
    }
  } catch (error) {
    if (!isMissing(error)) throw error
  }
  return false
}
