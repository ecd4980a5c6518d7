/**
 * Aborts transactions that exceed their timeout, and removes transactional ids that are no longer used. Long work is
 * split into several operations.
 */
import { markReached } from '../../../common/mark.ts'
import { StepBudget } from '../step-budget.ts'
import { abortAndFence } from './end.ts'
import type { Operation } from './operation.ts'
import { isPrepared } from './transaction.ts'
import { timestampOfAge } from '../../../common/data-age.ts'

/** Starts the periodic check for timed-out transactions, which runs while any transaction is open. */
export function scheduleTimeoutCheck({ state, now, settings }: Operation): void {
  state.timeoutCheck ??= state.timers.start(now.monotonicMs + settings.timeoutCheckMs, abortTimedOut)
}

function abortTimedOut(op: Operation): void {
  op.state.timeoutCheck = undefined
  const budget = new StepBudget()
  let isAnyOpen = false
  for (const [transactionalId, transaction] of op.transactions) {
    if (transaction.state !== 'Ongoing') continue
    const { producerId, startMs, timeoutMs, partitions } = transaction
    if (startMs >= timestampOfAge(op.now.wallMs, timeoutMs, op.now.savedPeriods)) {
      isAnyOpen = true
      continue
    }
    if (budget.isSpent) {
      op.state.timeoutCheck = op.state.timers.start(op.now.monotonicMs, abortTimedOut)
      return
    }
    markReached('a transaction times out')
    abortAndFence(op, transactionalId, transaction)
    op.events.push({ kind: 'timedOut', transactionalId, producerId, timeoutMs })
    budget.spend(transactionalId, 1 + partitions.flatMap((topic) => topic.partitions).length)
  }
  if (isAnyOpen) scheduleTimeoutCheck(op)
}

/** Starts the periodic check for expired transactional ids, which runs while any id exists. */
export function scheduleExpirationCheck({ state, now, settings }: Operation): void {
  state.expirationCheck ??= state.timers.start(now.monotonicMs + settings.expirationCheckMs, removeUnused)
}

function removeUnused(op: Operation): void {
  op.state.expirationCheck = undefined
  const budget = new StepBudget()
  const before = timestampOfAge(op.now.wallMs, op.settings.idExpirationMs, op.now.savedPeriods)
  for (const [transactionalId, transaction] of op.transactions) {
    const isOpen = transaction.state === 'Ongoing' || isPrepared(transaction)
    if (isOpen || transaction.lastUpdateMs > before) continue
    if (budget.isSpent) {
      op.state.expirationCheck = op.state.timers.start(op.now.monotonicMs, removeUnused)
      return
    }
    op.apply(transactionalId, null)
    budget.spend(transactionalId, 1)
  }
  if (op.transactions.size > 0) scheduleExpirationCheck(op)
}
