/** The rules that every change of a transactional id obeys, whichever request or timer has caused it. */
import { assert } from '../../../common/assert.ts'
import { isPrepared, outcomeOf, type Transaction } from './transaction.ts'

const countPartitions = ({ partitions }: Transaction): number =>
  partitions.reduce((sum, topic) => sum + topic.partitions.length, 0)

/** Throws AssertionError if the change could split a transaction, leave it open forever, or unfence a producer. */
export function assertTransition(before: Transaction | undefined, after: Transaction | null): void {
  if (before === undefined)
    return assert(after?.state === 'Empty', 'a transactional id must begin without a transaction')
  if (after === null) {
    const isUnfinished = before.state === 'Ongoing' || isPrepared(before)
    return assert(!isUnfinished, 'a transactional id must not be removed before its transaction is complete')
  }
  if (before.isInherited === true)
    assert(after.producerId !== before.producerId, 'a producer id from before a loss must not be reused')
  if (after.producerId === before.producerId)
    assert(after.producerEpoch >= before.producerEpoch, 'the epoch of a producer must not decrease')
  if (isPrepared(before))
    assert(!isPrepared(after) && outcomeOf(after) === outcomeOf(before), 'a decided transaction can only be completed')
  else if (before.state === 'Ongoing' && before.partitions.length > 0) {
    assert(after.state === 'Ongoing' || isPrepared(after), 'an open transaction must end with markers')
    assert(after.producerId === before.producerId, 'an open transaction must keep its producer id')
    assert(countPartitions(after) >= countPartitions(before), 'an open transaction must keep its partitions')
  }
}
