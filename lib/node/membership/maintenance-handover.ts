/**
 * Hands over the leadership of the metadata quorum while this node is in maintenance mode. The node still stands for
 * election, because it may be the only voter that can win.
 */
import type { Clock, Logger, Timer } from '../../common/deps.ts'
import { ApiError } from '../../common/errors.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import { nodesInMaintenance } from '../controller/broker-state.ts'
import type { QuorumView } from '../controller/requests.ts'
import type { NodeQuorum } from '../quorum/quorum.ts'

/** The delay before an attempt. It lets the controller finish its responses, and a new leader hear from the voters. */
const attemptDelayMs: Millis = 500
/** The delay after a failed transfer. The controller accepts no changes during a transfer, so failures must be rare. */
const backoffMs: Millis = 10_000

interface HandoverDeps {
  readonly quorum: Pick<NodeQuorum, 'image' | 'leader' | 'describeIfLeader' | 'request' | 'subscribe' | 'onStatus'>
  readonly clock: Clock
  readonly logger: Logger
}

/** Watches the quorum and the metadata. Returns a function that stops watching. */
export function handOverDuringMaintenance(nodeId: NodeId, { quorum, clock, logger }: HandoverDeps): () => void {
  /** Set from the time at which an attempt is scheduled until that attempt has ended. */
  let timer: Timer | undefined
  let isStopped = false
  const isDue = (): boolean =>
    !isStopped && quorum.leader === nodeId && nodesInMaintenance(quorum.image).includes(nodeId)
  const schedule = (delayMs: Millis): void => {
    if (timer === undefined && isDue()) timer = clock.after(delayMs, () => void attempt())
  }
  const attempt = async (): Promise<void> => {
    const id = isDue() ? successorIn(quorum.describeIfLeader(), clock) : undefined
    let delayMs = attemptDelayMs
    try {
      if (id !== undefined) {
        logger.info({ to: id }, 'in maintenance mode: transferring the leadership of the metadata quorum')
        await quorum.request({ kind: 'transferLeadership', id })
      }
    } catch (error) {
      delayMs = backoffMs
      logger[error instanceof ApiError ? 'warn' : 'error']({ err: error, to: id }, 'the leadership transfer failed')
    }
    timer = undefined
    schedule(delayMs)
  }
  const check = (): void => schedule(attemptDelayMs)
  const subscriptions = [quorum.subscribe(check), quorum.onStatus(check)]
  check()
  return () => {
    isStopped = true
    timer?.cancel()
    for (const unsubscribe of subscriptions) unsubscribe()
  }
}

/** An idle voter fetches at least twice a second. */
const maxSilenceMs: Millis = 1000

/** Returns the live voter that has fetched last among those that have caught up, if there is one. */
function successorIn(view: QuorumView | undefined, clock: Clock): NodeId | undefined {
  const candidates = view?.voters.filter(
    ({ id, lastCaughtUpTimestamp }) => id !== view.leaderId && clock.now() - lastCaughtUpTimestamp < maxSilenceMs,
  )
  return candidates?.sort((a, b) => b.lastFetchTimestamp - a.lastFetchTimestamp)[0]?.id
}
