/** Makes a starting node wait for its metadata quorum. */
import { ApiError } from '../../common/errors.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import type { Clock, Logger } from '../../common/deps.ts'
import { noMajority } from '../quorum/no-majority.ts'
import type { Quorum } from '../quorum/types.ts'

const logIntervalMs: Millis = 5000

/**
 * Resolves once the active controller is known and its committed metadata is replayed here. It waits indefinitely, and
 * periodically logs what it is waiting for.
 */
export async function awaitQuorum(
  quorum: Quorum,
  bootstrap: readonly string[],
  clock: Clock,
  logger: Logger,
  adviceOf: () => string | undefined,
): Promise<void> {
  for (;;) {
    try {
      const { highWatermark } = await quorum.request({ kind: 'describeQuorum' }, logIntervalMs)
      if (await replayed(quorum, highWatermark, clock)) return
      logger.info({ replayed: quorum.image.endOffset, highWatermark }, 'catching up with the metadata log')
    } catch (error) {
      // Stopping the node closes the quorum, which must end this loop.
      if (!(error instanceof ApiError)) throw error
      if (error.message.includes('is stopping')) throw error
      const { voters } = quorum.status()
      const reason =
        voters.length === 0 ? `no answer from ${bootstrap.join(', ')}` : (noMajority(voters) ?? error.message)
      logger.warn({ reason, advice: adviceOf() }, 'waiting for the metadata quorum')
    }
  }
}

/** Resolves with true once the metadata before `endOffset` is replayed here, or with false on timeout. */
export function replayed(
  quorum: Pick<Quorum, 'image' | 'subscribe'>,
  endOffset: Offset,
  clock: Clock,
  limitMs: Millis = logIntervalMs,
): Promise<boolean> {
  if (quorum.image.endOffset >= endOffset) return Promise.resolve(true)
  return new Promise((resolve) => {
    const finish = (done: boolean): void => {
      unsubscribe()
      timer.cancel()
      resolve(done)
    }
    const unsubscribe = quorum.subscribe((_, image) => {
      if (image.endOffset >= endOffset) finish(true)
    })
    const timer = clock.after(limitMs, () => finish(false))
  })
}
