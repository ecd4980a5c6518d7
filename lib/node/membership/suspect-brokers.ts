/**
 * Tracks brokers that have probably failed, although the metadata or their connection does not show it yet. librdkafka
 * looks for a new leader only once a second, and handling these two cases saves its clients that second:
 *
 * - A broker that is disconnected but not fenced has probably crashed and is about to be fenced. Metadata that still
 *   listed it as a leader would cost the client another second, so the Metadata response waits for the fencing.
 * - When a broker is no longer listed, librdkafka discards related state, including new leaders that it has just
 *   learned. Metadata responses therefore list a broker a little longer if it was fenced without a graceful shutdown.
 */
import type { Millis, NodeId } from '../../common/ids.ts'
import type { Clock, Timer } from '../../common/deps.ts'
import type { PeerView } from '../liveness/peer-view.ts'
import type { MetadataImage } from '../metadata/image.ts'

/**
 * How long to wait for a disconnected broker to be fenced. It covers a controller election, and afterwards the broker
 * is assumed to be alive.
 */
const fencingMs: Millis = 1000
/** A fenced broker that is still connected is hung, or cannot reach the controller. */
type Failure = 'hung' | 'crashed'
/** How long a failed broker stays listed. By then, clients have noticed the failure, and know the new leaders. */
const listedMs: Readonly<Record<Failure, Millis>> = { hung: 8000, crashed: 500 }

/** Combines the connection state and the metadata of each broker. */
export class SuspectBrokers {
  readonly #clock: Clock
  readonly #view: Pick<PeerView, 'peers' | 'lossOf'>
  #image: MetadataImage
  /** The end of the wait for each broker that is about to be fenced. */
  readonly #awaited = new Map<NodeId, Timer>()
  readonly #listed = new Map<NodeId, { readonly failure: Failure; readonly timer: Timer }>()
  #waiting: (() => void)[] = []

  /** `clock` must be the clock of the view. */
  constructor(clock: Clock, view: Pick<PeerView, 'peers' | 'lossOf'>, image: MetadataImage) {
    this.#clock = clock
    this.#view = view
    this.#image = image
  }

  /**
   * Returns the fenced brokers that a Metadata response should still list. A request that names no topic usually comes
   * from a tool that counts the brokers, so it does not see a crashed one.
   */
  stillListed(namedTopics: number): ReadonlySet<NodeId> {
    const shown = [...this.#listed].filter(([, { failure }]) => failure === 'hung' || namedTopics > 0)
    return new Set(shown.map(([nodeId]) => nodeId))
  }

  /**
   * Returns a promise that resolves once no disconnected broker is about to be fenced, or undefined if there is no such
   * broker.
   */
  settled(): Promise<void> | undefined {
    if (this.#awaited.size === 0) return undefined
    return new Promise((resolve) => this.#waiting.push(resolve))
  }

  connected(nodeId: NodeId): void {
    this.#settle(nodeId)
  }

  /** Handles a lost connection. It is also called for each failed attempt to reconnect, which has no further effect. */
  disconnected(nodeId: NodeId): void {
    if (this.#listed.get(nodeId)?.failure === 'hung') this.#list(nodeId, 'crashed')
    const broker = this.#image.brokers.get(nodeId)
    if (broker?.fenced !== false || this.#awaited.has(nodeId)) return
    const now = this.#clock.monotonic()
    const loss = this.#view.lossOf({ nodeId, incarnationId: broker.incarnationId }, now)
    const leftMs = loss?.wasConnected === true ? loss.since + fencingMs - now : 0
    if (leftMs > 0)
      this.#awaited.set(
        nodeId,
        this.#clock.after(leftMs, () => this.#settle(nodeId)),
      )
  }

  apply(image: MetadataImage): void {
    const previous = this.#image
    this.#image = image
    for (const nodeId of this.#awaited.keys()) if (!isUnfenced(image, nodeId)) this.#settle(nodeId)
    for (const nodeId of this.#listed.keys()) if (image.brokers.get(nodeId)?.fenced !== true) this.#unlist(nodeId)
    for (const { brokerId, fenced, isShuttingDown } of image.brokers.values()) {
      const wasAlive = isUnfenced(previous, brokerId) && previous.brokers.get(brokerId)?.isShuttingDown === false
      if (wasAlive && fenced && !isShuttingDown)
        this.#list(brokerId, this.#view.peers.has(brokerId) ? 'hung' : 'crashed')
    }
  }

  close(): void {
    for (const nodeId of this.#awaited.keys()) this.#settle(nodeId)
    for (const nodeId of this.#listed.keys()) this.#unlist(nodeId)
  }

  #settle(nodeId: NodeId): void {
    this.#awaited.get(nodeId)?.cancel()
    if (!this.#awaited.delete(nodeId) || this.#awaited.size > 0) return
    const waiting = this.#waiting
    this.#waiting = []
    for (const resolve of waiting) resolve()
  }

  #list(nodeId: NodeId, failure: Failure): void {
    this.#unlist(nodeId)
    this.#listed.set(nodeId, { failure, timer: this.#clock.after(listedMs[failure], () => this.#unlist(nodeId)) })
  }

  #unlist(nodeId: NodeId): void {
    this.#listed.get(nodeId)?.timer.cancel()
    this.#listed.delete(nodeId)
  }
}

function isUnfenced(image: MetadataImage, nodeId: NodeId): boolean {
  return image.brokers.get(nodeId)?.fenced === false
}
