/** A leader's fetch session for models that have no streams, disk reads or timers. */
import type { FetchPosition, FetchResult, SessionResponse } from '../../../lib/node/replication/fetch-messages.ts'
import { ReplicaFetchSession } from '../../../lib/node/replication/replica-fetch-session.ts'

const nothing = (): void => undefined

export class PlainSession<Key> extends ReplicaFetchSession<Key, never, never> {
  constructor() {
    super({ releaseRecords: nothing, closeStream: nothing, scheduleResponse: nothing, scheduleResume: nothing })
  }

  wake(key: Key): void {
    this.partitions.wake(key)
  }

  expire(): SessionResponse<Key> | undefined {
    return this.hasPendingRequest ? this.respond() : undefined
  }

  /** Responds with the results of the ready partitions. Returns undefined if there are none. */
  nextResponse(
    resultFor: (key: Key, position: FetchPosition) => FetchResult | undefined,
    maxPartitions: number,
  ): SessionResponse<Key> | undefined {
    for (const partition of this.readyPartitions(maxPartitions)) {
      const result = resultFor(partition.key, partition.position)
      this.partitions.enter(partition, { kind: 'idle' })
      if (result !== undefined) this.addResult(partition, result)
    }
    return this.hasResults ? this.respond() : undefined
  }
}
