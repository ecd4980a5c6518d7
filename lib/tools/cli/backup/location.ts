/** Opens the backup location of a command, and shows the progress of the work on it. */
import { bytes } from '../../../common/quantities.ts'
import type { Reporter } from '../../backup/reporter.ts'
import { FolderStore } from '../../backup/stores/folder-store.ts'
import type { ObjectStore } from '../../backup/stores/object-store.ts'
import { usageFailure } from '../../common/failure.ts'
import { Progress, say } from '../shared/output.ts'

/** Without a terminal, as in a scheduled job, a line of progress is printed at this interval. */
const logEveryMs = 30_000

/** Runs `work`, and removes the progress line afterwards. Throws Failure. */
export async function withLocation<T>(
  location: string,
  { timeout }: { readonly timeout: number },
  work: (store: ObjectStore, reporter: Reporter) => Promise<T>,
): Promise<T> {
  const line = new Progress()
  const startedAt = performance.now()
  let loggedAt = startedAt
  const warn = (text: string): void => {
    line.clear()
    say(`Warning: ${text}`)
  }
  const progress: Reporter['progress'] = (tally) => {
    const now = performance.now()
    const text = (): string =>
      tally.activity === undefined
        ? `${bytes(tally.bytes)} of about ${bytes(Math.max(tally.bytes, tally.expectedBytes))}, ${bytes((1000 * tally.bytes) / (now - startedAt))}/s`
        : `${tally.activity}: ${bytes(tally.bytes)} read`
    line.show(text)
    if (process.stderr.isTTY || now - loggedAt < logEveryMs) return
    loggedAt = now
    say(text())
  }
  const isS3 = /^s3:\/\//i.test(location)
  if (!isS3 && /^$|^-$|^\w{2,}:\//.test(location))
    throw usageFailure(
      `"${location}" is not a backup location.`,
      'Use a folder, or s3://BUCKET/PREFIX. AWS_ENDPOINT_URL selects another store than AWS.',
    )
  // Load the AWS SDK only when it is needed, because that takes longer than starting a command.
  const s3 = isS3
    ? await (await import('../../backup/stores/s3-store.ts')).openS3Store(location, { timeoutMs: timeout * 1000, warn })
    : undefined
  try {
    return await work(s3 ?? new FolderStore(location), { progress, warn })
  } finally {
    s3?.close()
    line.clear()
  }
}
