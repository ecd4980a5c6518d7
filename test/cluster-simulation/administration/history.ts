/** Records the operations of the administration job, with the facts that only the simulator knows. */
import type { MetadataImage } from '../../../lib/node/metadata/image.ts'
import { type AdminOperation, describeOperation } from '../../../lib/tools/chaos/core/admin/operations.ts'
import type { JobDeps } from '../jobs/job.ts'
import type { Resource } from './resources.ts'

type Result = Pick<AdminOperation, 'action' | 'value'> & Partial<Pick<AdminOperation, 'outcome' | 'attempts'>>

export class AdminHistory {
  readonly operations: AdminOperation[] = []
  readonly #deps: JobDeps

  constructor(deps: JobDeps) {
    this.#deps = deps
  }

  /** Begins an operation, and returns the function that records its result. */
  begin({ resource, name }: Resource): (result: Result) => void {
    const { clock, trace } = this.#deps
    const startedAt = clock.monotonic()
    const repeats = this.#counter('a broker repeats a change')
    return ({ action, value, outcome = 'ok', attempts = 1 }) => {
      const times = { startedAt, endedAt: clock.monotonic() }
      // The client does not see the attempts that its broker makes at successive controllers.
      const operation = {
        resource,
        name,
        action,
        value,
        outcome,
        attempts: attempts + Math.min(repeats(), 2),
        ...times,
      }
      trace(`${describeOperation(operation)}, ${operation.attempts} attempts`)
      this.operations.push(operation)
    }
  }

  /** Records the committed values as reads, so that a late change is noticed before another one overwrites it. */
  observe(resources: readonly Resource[]): void {
    const image = this.#committedImage()
    if (image === undefined) return
    for (const resource of resources) this.begin(resource)({ action: 'read', value: resource.valueIn(image) })
  }

  /** Returns a function that reports whether the manual allows a read between the two calls to be stale. */
  watchStaleness(): () => boolean {
    const unconfirmed = this.#counter('a broker describes unconfirmed metadata')
    const epoch = this.#committedImage()?.epoch
    const hasOneController = this.#deps.nodes.every(({ running }) => !running || running.quorum.epoch === epoch)
    return () => epoch === undefined || !hasOneController || unconfirmed() > 0
  }

  #counter(mark: string): () => number {
    const before = this.#deps.timesReached(mark)
    return () => this.#deps.timesReached(mark) - before
  }

  /** Returns the newest metadata, unless a failover is in progress. */
  #committedImage(): MetadataImage | undefined {
    const quorums = this.#deps.nodes.flatMap(({ running }) => running?.quorum ?? [])
    const epoch = Math.max(...quorums.map((quorum) => quorum.epoch))
    const leader = quorums.find((quorum) => quorum.raftStatus().role === 'leader' && quorum.image.epoch === epoch)
    const voters = quorums.filter((quorum) => quorum.raftStatus().isVoter)
    if (leader === undefined || 2 * voters.length <= leader.raftStatus().voters.length) return undefined
    return leader.image.endOffset >= leader.raftStatus().highWatermark ? leader.image : undefined
  }
}
