/** The advice that is printed for each cause of a wrong result. */

/** A cause that the history proves. */
export type Cause =
  | 'committed-before-work'
  | 'committed-before-stored'
  | 'not-awaited'
  | 'began-at-end'
  | 'slow-handler'
  | 'no-transaction'
  | 'offsets-outside'
  | 'not-fenced'
  | 'not-idempotent'
  | 'wrong-topic'
  | 'wrong-match'

/** One sentence for each cause, valid for any client library. docs/application-faults.md has code examples. */
export const advice: Readonly<Record<Cause, string>> = {
  'committed-before-work': 'Commit an offset after the work on its record, not before.',
  'committed-before-stored': 'Commit an offset only after the result of its record is stored.',
  'not-awaited': 'Wait until each send is acknowledged (await, get, flush) before you commit its offset.',
  'began-at-end': 'Set auto.offset.reset=earliest (kafkajs: fromBeginning: true).',
  'slow-handler':
    'Take fewer records at a time, send heartbeats while you work, or allow a longer session (max.poll.interval.ms, session.timeout.ms).',
  'no-transaction':
    'Send the result and commit the offset in one transaction, or store results under the id of their record.',
  'offsets-outside': 'Commit the offset in the same transaction as the result (sendOffsetsToTransaction, sendOffsets).',
  'not-fenced':
    'Give the transaction the metadata of the group (groupMetadata()), which stops a process that was away, or allow a longer session.',
  'not-idempotent': 'Make the producer idempotent (enable.idempotence=true, kafkajs: idempotent: true).',
  'wrong-topic': 'Name the topic of the results with --out, or write to the one that it names.',
  'wrong-match': 'Name both fields where they differ: --match id=order.id.',
}
