/** Collects the verdicts of brokers on the active controller, and starts the handover from a leader that complains. */
import type { Clock } from '../../common/deps.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import { demotedBrokers, isCutOff } from '../controller/bad-links.ts'
import { isUnfenced } from '../controller/broker-state.ts'
import { BrokerVerdicts, type VerdictsOf } from '../controller/broker-verdicts.ts'
import type { Heartbeat } from '../controller/brokers.ts'
import type { MetadataImage } from '../metadata/image.ts'

/** Dependencies of `SlowLeaders`. */
export interface SlowLeaderDeps {
  readonly nodeId: NodeId
  readonly clock: Clock
  /** Decides `replaceSlowLeader`. Never rejects. */
  readonly replace: (brokerId: NodeId) => Promise<void>
  readonly voters: () => readonly NodeId[]
  /** Gives up the leadership of the metadata quorum. */
  readonly resign: () => void
  /** See `BrokerSessions.suspect`. */
  readonly suspect: (brokerId: NodeId) => void
}

/** The handovers of one controller. */
export class SlowLeaders {
  /** The brokers that must not lead because of a bad link. */
  demoted: readonly NodeId[] = []
  readonly #deps: SlowLeaderDeps
  readonly #verdicts: BrokerVerdicts
  readonly #deciding = new Set<NodeId>()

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
    const before = this.demoted
    if (complains || before.length > 0)
      this.demoted = demotedBrokers(image, this.verdictsOf(image), this.#deps.nodeId, before)
    if (complains) this.#replace(brokerId)
    for (const id of this.demoted) if (id === brokerId || !before.includes(id)) this.#replace(id)
    if (complains) for (const id of verdicts?.slowPeers ?? []) this.#checkAccused(id, image)
  }

  #checkAccused(id: NodeId, image: MetadataImage): void {
    const { nodeId, voters, resign, suspect } = this.#deps
    if (!isCutOff(id, id === nodeId ? voters() : [...image.brokers.keys()], this.verdictsOf(image))) return
    // Every lease and every repair would have to wait for this controller.
    if (id === nodeId) queueMicrotask(resign)
    else suspect(id)
  }

  #replace(brokerId: NodeId): void {
    if (this.#deciding.has(brokerId)) return
    this.#deciding.add(brokerId)
    queueMicrotask(() => void this.#deps.replace(brokerId).then(() => this.#deciding.delete(brokerId)))
  }

  /** Called when the controller becomes inactive. */
  end(): void {
    this.demoted = []
  }
}
