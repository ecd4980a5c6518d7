/**
 * The random transaction histories detect planted bugs. The planted bugs for offsets are in pending-offsets.test.ts.
 */
import t from 'tap'
import { type Edit, loadMutant } from '../../support/mutation.ts'
import type { runTransactionHistory } from './transaction-history.ts'

/** Seeds that are known to detect a bug run first. Other seeds are tried if these no longer do. */
const detectingSeeds = [1, 2, 3, 8, 33, 58, 114, 118, 204, 230]
const seeds = [...detectingSeeds, ...Array.from({ length: 400 }, (_, i) => 100 + i)]

const core = 'lib/node/coordinator/transactions'
const broker = 'lib/node/broker/transactions'

const bugs: Readonly<Record<string, Edit>> = {
  'producers get their response before the decision is replicated': {
    file: `${core}/operation.ts`,
    find: "when: 'committed'",
    replace: "when: 'now'",
  },
  'a new coordinator writes no markers': {
    file: `${core}/shard.ts`,
    find: 'for (const [transactionalId, transaction] of op.transactions) op.requestMarkers(transactionalId, transaction)',
    replace: '',
  },
  'late markers complete the next transaction': {
    file: `${core}/end.ts`,
    find: ' && current.lastUpdateMs === decidedMs',
    replace: '',
  },
  'two transactions have the same time': {
    file: `${core}/transaction.ts`,
    find: 'Math.max(nowMs, lastUpdateMs + 1)',
    replace: 'nowMs + 0 * lastUpdateMs',
  },
  'the end of a transaction leaves the epoch as it is': {
    file: `${core}/transaction.ts`,
    find: '...(version >= 2 ? raisedEpoch(transaction) : {}),',
    replace: '',
  },
  'an abort by the coordinator leaves the epoch as it is': {
    file: `${core}/transaction.ts`,
    find: '...raisedEpoch(transaction),',
    replace: '',
  },
  'a transaction loses its first partitions': {
    file: `${core}/transaction.ts`,
    find: 'isOngoing ? transaction.partitions : []',
    replace: '[]',
  },
  'a commit of an aborted transaction succeeds': {
    file: `${core}/end.ts`,
    find: "outcomeOf(current) === 'abort') return 'PRODUCER_FENCED'",
    replace: "outcomeOf(current) === 'abort') return 'NONE'",
  },
  'a new producer does not wait for markers': {
    file: `${core}/init-producer.ts`,
    find: 'if (isPrepared(current)) return wait()',
    replace: '',
  },
  'an abort before the markers of the last commit fences the producer': {
    file: `${core}/end.ts`,
    find: "if (isPrepared(current)) return 'CONCURRENT_TRANSACTIONS'\n  const gotNewId",
    replace:
      "if (isPrepared(current) && producerEpoch === current.producerEpoch) return 'PRODUCER_FENCED'\n  const gotNewId",
  },
  'a new producer does not fence the one before': {
    file: `${core}/init-producer.ts`,
    find: 'producerEpoch: producerEpoch + 1',
    replace: 'producerEpoch',
  },
  'a transaction begins before the markers of the last one': {
    file: `${core}/partitions.ts`,
    find: 'if (isPrepared(current))\n    return op.waitForMarkers',
    replace: 'if (isPrepared(undefined))\n    return op.waitForMarkers',
  },
  'markers are written again after a reload': {
    file: `${broker}/marker-sender.ts`,
    find: 'if (existing?.isCurrent() === true && existing.decidedMs === pending.decidedMs) return',
    replace: '',
  },
  'markers without a response are not retried': {
    file: `${broker}/marker-sender.ts`,
    find: 'default:\n        return this.#repeat(pending, marker)',
    replace: 'default:\n        return',
  },
  'markers without a response are considered written': {
    file: `${broker}/marker-sender.ts`,
    find: "case 'NONE':",
    replace: "case undefined:\n      case 'NONE':",
  },
  'an unresponsive former leader blocks the transaction': {
    file: `${broker}/marker-sender.ts`,
    find: 'marker.leaderEpoch !== undefined &&',
    replace: 'false &&',
  },
  'late responses from former leaders are accepted': {
    file: `${broker}/marker-sender.ts`,
    find: 'if (pending.partitions.get(partitionKey(marker)) !== marker) return',
    replace: '',
  },
  'the first marker completes the transaction': {
    file: `${broker}/marker-sender.ts`,
    find: 'if (pending.partitions.size === 0) void this.#complete(pending)',
    replace: 'void this.#complete(pending)',
  },
  'markers of a lost connection are accepted': {
    file: `${broker}/message-order.ts`,
    find: 'number < (this.#newest.get(origin) ?? 0)',
    replace: 'number < 0',
  },
  'markers do not include the leader epoch': {
    file: `${broker}/marker-sender.ts`,
    find: 'const { leader, leaderEpoch } = image',
    replace: 'const { leader, leaderEpoch } = { ...image, leaderEpoch: -1 }',
  },
  'a partition accepts markers of old coordinators': {
    file: 'storage/log/producer-states.ts',
    find: "marker.coordinatorEpoch < coordinatorEpoch ? 'staleCoordinator' : 'next'",
    replace: "marker.coordinatorEpoch < coordinatorEpoch - 1e9 ? 'staleCoordinator' : 'next'",
  },
  'a partition loses the coordinator epoch with the next batch': {
    file: 'storage/log/producer-states.ts',
    find: 'coordinatorEpoch = state?.coordinatorEpoch ?? -1',
    replace: 'coordinatorEpoch = -1',
  },
  'consumers read open transactions': {
    file: `${broker}/last-stable-offset.ts`,
    find: 'Math.min(open ?? Infinity, unreplicated ?? Infinity)',
    replace: 'unreplicated ?? Infinity',
  },
  'the last stable offset passes markers that are not replicated': {
    file: `${broker}/last-stable-offset.ts`,
    find: 'Math.min(open ?? Infinity, unreplicated ?? Infinity)',
    replace: 'open ?? Infinity',
  },
  'the index of aborted transactions includes committed transactions': {
    file: 'storage/log/transaction-index.ts',
    find: "if (readMarker(marker)?.outcome !== 'abort') return",
    replace: '',
  },
}

for (const [name, edit] of Object.entries(bugs)) {
  t.test(`the randomized transaction tests detect the planted bug: ${name}`, async (t) => {
    const mutant = (await loadMutant(name, [edit], 'test/node/coordinator/transaction-history.ts')) as {
      readonly runTransactionHistory: typeof runTransactionHistory
    }
    for (const seed of seeds) {
      const problem = await mutant.runTransactionHistory(seed).then(
        () => undefined,
        (error: unknown) => String(error),
      )
      if (problem !== undefined) return t.pass(`seed ${seed}: ${problem}`)
    }
    return t.fail(`not detected by ${seeds.length} histories`)
  })
}
