/** The two cores of a share partition, connected without a broker: the leader's delivery state and its coordinator. */
import { deepStrictEqual } from 'node:assert'
import { stateFormat } from '../../../../lib/node/broker/share/state-format.ts'
import { createStateShard } from '../../../../lib/node/coordinator/share/state/shard.ts'
import { noState } from '../../../../lib/node/coordinator/share/state/share-state.ts'

export const key = { groupId: 'g', topicId: 'topicAAAAAAAAAAAAAAAAA', partition: 0 }
const context = { partitionExists: () => true, leaderEpoch: () => undefined, mayHaveLostSince: () => false }

/** A share coordinator whose records go through their encoding into a log. */
export class Coordinator {
  readonly #log = []
  #shard = createStateShard()

  call(kind, state) {
    const { records, replies } = this.#shard.handle(
      { kind, key, state: { ...noState, ...state } },
      undefined,
      1,
      context,
    )
    for (const record of records) {
      const encoded = stateFormat.encode(record)
      deepStrictEqual(stateFormat.decode(encoded.key, encoded.value), { kind: 'record', record })
      this.#log.push(encoded)
    }
    return replies[0].answer
  }

  /** Replaces the shard with one that has loaded the compacted log. */
  reload(): void {
    this.#shard = createStateShard()
    for (const { key: bytes, value } of this.#log.slice(-1))
      this.#shard.replay(stateFormat.decode(bytes, value).record, 0)
  }
}

/** Lists the offsets of a range. */
export function offsetsOf({ firstOffset, lastOffset }): number[] {
  return Array.from({ length: lastOffset - firstOffset + 1 }, (_, i) => firstOffset + i)
}
