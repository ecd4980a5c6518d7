/** Warns about subscribed topics that do not exist. The group protocol reports no error for them. */
import type { Millis } from '../../common/ids.ts'
import type { Cluster } from '../cluster.ts'
import { ResponseError, isTransient } from '../errors.ts'

const checkMs: Millis = 3000

/** Reports each missing topic periodically, until it exists or `isOver` returns true. */
export async function reportMissingTopics(
  cluster: Cluster,
  topics: readonly string[],
  isOver: () => boolean,
  report: (error: Error) => void,
): Promise<void> {
  for (const topic of topics) {
    while (!isOver()) {
      try {
        await cluster.topic(topic)
        break
      } catch (error) {
        if (!isTransient(error) && !(error instanceof ResponseError)) return
        report(error as Error)
      }
      await cluster.delay(checkMs)
    }
  }
}
