/** The file in which a copy of a saved cluster keeps the periods for which it was saved. Earlier releases ignore it. */
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join, sep } from 'node:path'
import type { TimeSpan } from '../../../common/data-age.ts'
import { messageOf } from '../../../common/errors.ts'
import { StartError } from '../../../common/start-error.ts'

/** Returns the path of the file in a data directory. */
export function savedPeriodsPath(dataDir: string): string {
  return join(dataDir, 'samsa-saved-periods')
}

/** Reads the periods. Throws StartError if the file is unreadable, because retention would then delete records. */
export async function readSavedPeriods(dataDir: string): Promise<readonly TimeSpan[]> {
  const path = savedPeriodsPath(dataDir)
  try {
    const periods = JSON.parse(await readFile(path, 'utf8')) as readonly TimeSpan[]
    if (!periods.every(({ from, to }) => from < to)) throw new Error('a period is not valid')
    return periods
  } catch (cause) {
    // Opening the store explains why a directory is unusable.
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT' || !existsSync(`${dataDir}${sep}.`)) return []
    throw new StartError(
      `cannot read ${path}: ${messageOf(cause)}.\n  Copy it from another node. If you delete it, the time for which the cluster was saved counts towards retention.`,
      { cause },
    )
  }
}
