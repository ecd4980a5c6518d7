/** Reads the log files of local nodes, which outlast a crash. */
import { open } from 'node:fs/promises'
import { withoutUrlSecrets } from '../../../common/node-report.ts'
import { isMissing } from '../../common/failure.ts'
import { logPath, olderLogPath } from '../../local-cluster/cluster-files.ts'

const maxBytes = 2 << 20

/** Returns the newest lines of a node's log, without secrets. Throws the errors of the file system. */
export async function localLog(dir: string, nodeId: number): Promise<string> {
  const newer = await tail(logPath(dir, nodeId), maxBytes)
  const older = await tail(olderLogPath(dir, nodeId), maxBytes - newer.length).catch((error: unknown) => {
    if (!isMissing(error)) throw error
    return Buffer.alloc(0)
  })
  const text = Buffer.concat([older, newer]).toString()
  // A line that is cut off could start in the middle of a URL, whose secrets would not be recognized.
  return withoutUrlSecrets(older.length + newer.length < maxBytes ? text : text.replace(/^[^\n]*\n?/, ''))
}

async function tail(path: string, limit: number): Promise<Buffer> {
  const file = await open(path)
  try {
    const { size } = await file.stat()
    const length = Math.min(size, limit)
    const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, size - length)
    return buffer.subarray(0, bytesRead)
  } finally {
    await file.close()
  }
}
