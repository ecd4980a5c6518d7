/** Collects the verdicts of brokers on the active controller, and starts the handover from a leader that complains. */
import type { Clock } from '../../common/deps.ts'
import type { Millis, NodeId, Offset } from '../../common/ids.ts'
import { isUnfenced } from '../controller/broker-state.ts'
import { BrokerVerdicts, type VerdictsOf } from '../controller/broker-verdicts.ts'
import type { Heartbeat } from '../controller/brokers.ts'
import type { MetadataImage } from '../metadata/image.ts'

/** Dependencies of `SlowLeaders`. */
export interface SlowLeaderDeps {
  readonly clock: Clock
  /** Decides `replaceSlowLeader`. Never rejects. */
  readonly replace: (brokerId: NodeId) => Promise<void>
}

/** The handovers of one controller. */
export class SlowLeaders {
  readonly #deps: SlowLeaderDeps
  readonly #verdicts: BrokerVerdicts
  readonly #deciding = new Set<NodeId>()
  readonly #handoverEnds = new Map<NodeId, Offset>()

  constructor(sessionTimeoutMs: Millis, deps: SlowLeaderDeps) {
    this.#deps = deps
    this.#verdicts = new BrokerVerdicts(sessionTimeoutMs)
  }

  verdictsOf(image: MetadataImage): VerdictsOf {
    return this.#verdicts.at(image, this.#deps.clock.monotonic())
  }

  /** Handles a heartbeat that was accepted. Each heartbeat with a complaint repeats the search for successors. */
  received({ brokerId, brokerEpoch, verdicts }: Heartbeat, image: MetadataImage): void {
    this.#verdicts.set(brokerId, brokerEpoch, verdicts, this.#deps.clock.monotonic())
    const complains = verdicts?.own === 'slow' || verdicts?.slowPeers.some((id) => isUnfenced(image, id)) === true
    if (!complains || this.#deciding.has(brokerId)) return
    this.#deciding.add(brokerId)
    queueMicrotask(() => void this.#deps.replace(brokerId).then(() => this.#deciding.delete(brokerId)))
  }

  /** Records a handover whose entries end at `endOffset`. */
  handedOver(brokerId: NodeId, endOffset: Offset): void {
    this.#handoverEnds.set(brokerId, endOffset)
  }

  /** The offset up to which a broker must replay the metadata to know of its last handover. */
  handoverEndOf(brokerId: NodeId): Offset | undefined {
    return this.#handoverEnds.get(brokerId)
  }

  /** Discards the offsets when the controller becomes inactive, because their entries may never be committed. */
  end(): void {
    this.#handoverEnds.clear()
  }
}
