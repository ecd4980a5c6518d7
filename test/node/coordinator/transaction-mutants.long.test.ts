/**
 * The random transaction histories detect planted bugs.
 * The planted bugs for offsets are in pending-offsets.long.test.ts.
 */
import type { Edit } from '../../support/mutation.ts'
import { testPlantedBugs } from '../../support/planted-bugs.ts'
import type { runTransactionHistory } from './transaction-history.ts'

const core = 'lib/node/coordinator/transactions'
const broker = 'lib/node/broker/transactions'

const bugs: Readonly<Record<string, Edit & { readonly killedBy?: number }>> = {
  'producers get their response before the decision is replicated': {
    file: `${core}/operation.ts`,
    find: "when: 'committed'",
    replace: "when: 'now'",
  },
  'two transactions have the same time': {
    file: `${core}/transaction.ts`,
    find: 'Math.max(nowMs, lastUpdateMs + 1)',
    replace: 'nowMs + 0 * lastUpdateMs',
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
    killedBy: 33,
    file: `${core}/end.ts`,
    find: "outcomeOf(current) === 'abort') return 'PRODUCER_FENCED'",
    replace: "outcomeOf(current) === 'abort') return 'NONE'",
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
  'markers without a response are considered written': {
    file: `${broker}/marker-sender.ts`,
    find: "case 'NONE':",
    replace: "case undefined:\n      case 'NONE':",
  },
  'markers do not include the leader epoch': {
    killedBy: 50,
    file: `${broker}/marker-sender.ts`,
    find: 'const { leader, leaderEpoch } = image',
    replace: 'const { leader, leaderEpoch } = { ...image, leaderEpoch: -1 }',
  },
  'a partition loses the coordinator epoch with the next batch': {
    file: 'storage/state/producer-states.ts',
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
}

testPlantedBugs(
  Object.entries(bugs).map(([about, edit]) => ({ ...edit, about, edits: [edit] })),
  'test/node/coordinator/transaction-history.ts',
  500,
  async (histories: { runTransactionHistory: typeof runTransactionHistory }, seed) =>
    void (await histories.runTransactionHistory(seed)),
)
