/** Implements the transaction shard, which routes requests and restores its state from the log. */
import { maxRecordsOfTimers } from '../step-budget.ts'
import { unreachable } from '../../../common/assert.ts'
import type { Token } from '../shard.ts'
import { Timers } from '../timers.ts'
import { endTransaction, markersWritten } from './end.ts'
import { scheduleExpirationCheck, scheduleTimeoutCheck } from './expiration.ts'
import { initProducer } from './init-producer.ts'
import { Operation, replay, type ShardState } from './operation.ts'
import { addPartitions, verifyPartitions } from './partitions.ts'
import type { ListedTransaction, TransactionRequest } from './requests.ts'
import type { TransactionContext, TransactionResult, TransactionShard } from './shard-types.ts'
import { inheritedRecord } from './transaction.ts'

const maxTimersPerTick = 200

/** Creates an empty shard, into which the log is then replayed. */
export function createTransactionShard(): TransactionShard {
  const state: ShardState = {
    transactions: new Map(),
    timers: new Timers(),
    waiting: new Map(),
    timeoutCheck: undefined,
    expirationCheck: undefined,
    mayHaveLostRecords: false,
  }
  const run = (context: TransactionContext, call: (op: Operation) => void): TransactionResult => {
    const op = new Operation(state, context)
    call(op)
    return op
  }
  return {
    replay: (record, _offset, _producerId, inheritedFrom) =>
      replay(state.transactions, inheritedFrom === undefined ? record : inheritedRecord(record)),
    markPossibleLoss: () => void (state.mayHaveLostRecords = true),
    loaded: (context) => run(context, loaded),
    handle: (request, _caller, token, context) => run(context, (op) => handle(op, request, token)),
    tick: (context) =>
      run(context, (op) =>
        state.timers.runDue(op.now.monotonicMs, maxTimersPerTick, op, () => op.records.length >= maxRecordsOfTimers),
      ),
    get nextDeadlineMs() {
      return state.timers.nextMs
    },
    // Deleted topics need no handling, because the broker skips their partitions when it writes markers.
    metadataChanged: (_deletedTopics, context) => run(context, () => undefined),
    list: () =>
      Array.from(state.transactions, ([transactionalId, transaction]): ListedTransaction => {
        const { state, producerId, producerEpoch, partitions, startMs } = transaction
        return { transactionalId, state, producerId, producerEpoch, partitions, startMs }
      }),
    // Requests wait for at most a second, so abandoned ones need no cleanup.
    abandon: () => undefined,
  }
}

/** Resumes work after a load. The previous coordinator may have failed before it wrote all markers of a transaction. */
function loaded(op: Operation): void {
  for (const [transactionalId, transaction] of op.transactions) op.requestMarkers(transactionalId, transaction)
  if (op.transactions.size === 0) return
  scheduleTimeoutCheck(op)
  scheduleExpirationCheck(op)
}

function handle(op: Operation, request: TransactionRequest, token: Token): void {
  switch (request.kind) {
    case 'initProducer':
      return initProducer(op, request, token)
    case 'addPartitions':
      return addPartitions(op, request, token)
    case 'verifyPartitions':
      return verifyPartitions(op, request, token)
    case 'endTransaction':
      return endTransaction(op, request, token)
    case 'markersWritten':
      return markersWritten(op, request, token)
    case 'describeTransaction':
      return describe(op, request.transactionalId, token)
    default:
      return unreachable(request)
  }
}

function describe(op: Operation, transactionalId: string, token: Token): void {
  const current = op.transactions.get(transactionalId)
  if (current === undefined) return op.reply(token, { error: 'TRANSACTIONAL_ID_NOT_FOUND' })
  const { producerId, producerEpoch, state, timeoutMs, startMs, partitions } = current
  op.reply(token, { producerId, producerEpoch, described: { state, timeoutMs, startMs, partitions } })
}
