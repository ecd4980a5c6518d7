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
  'committed-before-work': 'Commit an offset after its record is processed, not before.',
  'committed-before-stored': 'Commit an offset only after the result of its record is stored.',
  'not-awaited': 'Wait until each send is acknowledged (await, get, flush) before you commit its offset.',
  'began-at-end': 'Set auto.offset.reset=earliest (kafkajs: fromBeginning: true).',
  'slow-handler':
    'Poll fewer records at a time, send heartbeats while processing, or raise the timeouts (max.poll.interval.ms, session.timeout.ms).',
  'no-transaction':
    'Send the result and commit the offset in one transaction, or store results under the id of their record.',
  'offsets-outside': 'Commit the offset in the same transaction as the result (sendOffsetsToTransaction, sendOffsets).',
  'not-fenced':
    'Pass the group metadata (groupMetadata()) to the transaction to fence zombie processes, or raise the session timeout.',
  'not-idempotent': 'Make the producer idempotent (enable.idempotence=true, kafkajs: idempotent: true).',
  'wrong-topic': 'Set --out to the topic that the application writes to.',
  'wrong-match': 'If the field differs between input and output, name both: --match id=order.id.',
}
