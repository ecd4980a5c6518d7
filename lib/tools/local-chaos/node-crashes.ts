/** Reads the crashes of a local cluster's nodes from their log files. */
import { readFile, stat } from 'node:fs/promises'
import type { NodeId } from '../../common/ids.ts'
import { type Crash, crashesIn } from '../chaos/core/crashes.ts'
import { isMissing } from '../common/failure.ts'
import { logPath, olderLogPath } from '../local-cluster/cluster-files.ts'
import { requireState } from '../local-cluster/cluster-state.ts'

/** The end of a log. A rotation changes the time at which the older part was modified. */
interface LogPosition {
  readonly size: number
  readonly rotatedAt: number | undefined
}

function ignoreMissing(error: unknown): undefined {
  if (!isMissing(error)) throw error
  return undefined
}

async function positionOf(dir: string, id: NodeId): Promise<LogPosition> {
  const [log, older] = await Promise.all(
    [logPath(dir, id), olderLogPath(dir, id)].map((path) => stat(path).catch(ignoreMissing)),
  )
  return { size: log?.size ?? 0, rotatedAt: older?.mtimeMs }
}

async function readSince(dir: string, id: NodeId, since: LogPosition | undefined): Promise<string> {
  const read = async (path: string, from = 0): Promise<string> =>
    (await readFile(path).catch(ignoreMissing))?.toString('utf8', from) ?? ''
  if ((await positionOf(dir, id)).rotatedAt === since?.rotatedAt) return read(logPath(dir, id), since?.size)
  return (await read(olderLogPath(dir, id), since?.size)) + (await read(logPath(dir, id)))
}

/** Returns a function that lists the crashes since this call. */
export async function watchCrashes(dir: string): Promise<() => Promise<readonly Crash[]>> {
  const ids = async (): Promise<readonly NodeId[]> => (await requireState(dir)).nodes.map(({ id }) => id)
  const starts = new Map<NodeId, LogPosition>()
  for (const id of await ids()) starts.set(id, await positionOf(dir, id))
  return async () => {
    const crashes: Crash[] = []
    for (const id of await ids()) crashes.push(...crashesIn(id, await readSince(dir, id, starts.get(id))))
    return crashes
  }
}
