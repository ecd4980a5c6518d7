/** Describes the causes of wrong output, in terms that are valid for any client library. */

/** The description of a cause. */
export interface CauseText {
  readonly cause: string
  /** How to tell this cause from the others that fit the same observations. */
  readonly check: string
  readonly fix: string
}

const descriptions = {
  'committed-before-work': {
    cause: 'The application commits offsets before it sends the output.',
    check: 'Look for a manual or automatic commit that does not wait for the handler.',
    fix: 'Commit an offset after its record is processed. If the output waits in an outbox, keep each entry pending until its send is acknowledged.',
  },
  'committed-before-stored': {
    cause: 'The offset was committed while the output was not stored yet, and then the process went down.',
    check:
      'Look for sends that are not awaited, buffers that are not flushed, and commits that include records which are still queued or in progress.',
    fix: 'Commit an offset only when the output of its record, and of all earlier records in the partition, is stored.',
  },
  'began-at-end': {
    cause: 'The consumer had no committed offset, and started at the end of the partition.',
    check: 'Look at auto.offset.reset, whose default is "latest", and for a seek to the end.',
    fix: 'Set auto.offset.reset=earliest (kafkajs: fromBeginning: true), and do not seek to the end.',
  },
  'skipped-backlog': {
    cause: 'The consumer resumed at the end of the partition instead of at its committed offset.',
    check: 'Look for a seek at startup or on assignment, and for a filter on the age of records.',
    fix: 'Resume at the committed offset, and process the records that arrived in the meantime.',
  },
  'new-group': {
    cause: 'The application uses a new group id after each start, so it does not find its committed offsets.',
    check: 'Look for a random value, a time or a process id in group.id.',
    fix: 'Use the same group.id at every start and in every process.',
  },
  'marked-before-stored': {
    cause: 'The application marked the record as done before its output was stored, and skipped it after the restart.',
    check: 'Look for a table of processed ids, or a stored offset, that is written before the output.',
    fix: 'Mark a record as done after its output is stored, or in the same database transaction.',
  },
  'send-failed': {
    cause: 'A send failed or timed out during the fault, and the application went on without it.',
    check: 'Look for send errors in the log, and for code that catches or ignores such errors.',
    fix: 'Check the result of every send, and retry or exit instead of committing the offset.',
  },
  'call-failed': {
    cause: 'A request to a dependency failed or timed out, and the application went on without it.',
    check: 'Look for code that ignores the HTTP status, catches the error or gives up, and then continues.',
    fix: 'Retry until the request succeeds, or exit without committing the offset.',
  },
  'accepted-before-stored': {
    cause: 'The application accepted the request while its output was only in memory, and then the process went down.',
    check: 'Look for a response, or a write to a database, that does not wait for the acknowledgement of the send.',
    fix: 'Respond after the send is acknowledged, or write the output to an outbox in the same database transaction.',
  },
  'outbox-skipped': {
    cause: 'The relay of an outbox moved past an entry that was not stored in the topic.',
    check:
      'Look for entries that are marked before their send is acknowledged, and for a cursor that passes uncommitted rows.',
    fix: 'Select all pending entries, and mark or delete each one after its send is acknowledged.',
  },
  'client-dropped': {
    cause: 'The client library reported success, but did not retry a part of a batch after a leader change.',
    check: 'KafkaJS 2.2.4 does this if one send has records for several brokers. Compare its response with the batch.',
    fix: 'Send to one partition per call, or use another client library.',
  },
  'weak-acks': {
    cause: 'The output was sent with acks=0 or acks=1, and the node failed before it was replicated.',
    check: 'Look at the acks setting of the producer.',
    fix: 'Set acks=all.',
  },
  'aborted-not-rewound': {
    cause: 'A transaction was aborted, and the consumer did not read its records again.',
    check: 'Look for an abort that is not followed by a seek.',
    fix: 'After an abort, seek to the committed offsets.',
  },
  'not-durable': {
    cause: 'The result was visible for a while, but the application did not keep it.',
    check: 'Look for results that are held in memory, or overwritten at startup.',
    fix: 'Store a result durably before you commit its offset, and keep it at startup.',
  },
  'lost-state': {
    cause: 'The application has written no output since a restart, so it may depend on state that it does not rebuild.',
    check: 'Look for a table in memory that is filled from a topic with committed offsets, and for errors at startup.',
    fix: 'Load all state at every start, before processing. If leftover data from the run without faults interferes, use --reset.',
  },
  'later-stage': {
    cause: 'The record passes through an intermediate topic, and a later stage lost or repeated it.',
    check: 'Add the intermediate topic to --out to see whether the record is there exactly once.',
    fix: 'Give every stage the same delivery guarantee (Kafka Streams: processing.guarantee=exactly_once_v2).',
  },
  dropped: {
    cause: 'The application dropped the record because of an error, or because of its state or the time.',
    check: 'Search the log of the application for the id.',
    fix: 'Retry or exit after an error. If the record is dropped on purpose, change --sample so that this cannot happen, which leaves that case untested.',
  },
  'no-transaction': {
    cause: 'The output and the offset are not committed atomically, so the record was processed again.',
    check: 'Check whether the producer has a transactional.id.',
    fix: 'Send the output and commit the offset in one transaction. If duplicates are acceptable, use --expect at-least-once, which does not check for them.',
  },
  'not-idempotent-write': {
    cause: 'The record was processed again, and writing its result a second time added a second result.',
    check: 'Look for an insert or append without a unique key.',
    fix: "Store each result under the record's id (a unique key or an upsert), or store the offset in the same database transaction.",
  },
  'offsets-outside': {
    cause: 'The transaction committed the output, but not the offset of its record.',
    check: 'Look for offsets that the consumer commits itself, or that are missing from the transaction.',
    fix: 'Commit the offsets of all processed records in the same transaction as their output (sendOffsetsToTransaction, sendOffsets).',
  },
  'commit-off-by-one': {
    cause: 'The application commits the offset of the last processed record, so it reads that record again.',
    check: 'Compare the committed offsets of an idle group with the end offsets.',
    fix: 'Commit the offset of the next record, which is the last processed offset plus one.',
  },
  'not-fenced': {
    cause: 'A consumer that had lost the partition could still commit its transaction.',
    check:
      'Check whether the application passes only the group id to the transaction, instead of the current group metadata.',
    fix: 'Pass the group metadata (groupMetadata()) to the transaction, so that the group rejects former owners.',
  },
  'slow-handler': {
    cause: 'The consumer did not poll or send heartbeats in time, so the group reassigned its uncommitted records.',
    check: 'Look for messages about max.poll.interval.ms or an expired session in the log.',
    fix: 'Poll fewer records at a time, or raise max.poll.interval.ms and session.timeout.ms. Only a transaction prevents all duplicates.',
  },
  'not-idempotent': {
    cause: 'The producer is not idempotent, and it retried a request.',
    check: 'Run again with enable.idempotence=true.',
    fix: 'Make the producer idempotent (enable.idempotence=true, kafkajs: idempotent: true).',
  },
  'application-retry': {
    cause: 'The application or its client library sent the output again, for example from a retry loop or an outbox.',
    check: 'Search the log of the application for retries, and its code for a second send.',
    fix: 'Send the output in a transaction, and abort the transaction instead of retrying a send. If duplicates are acceptable, use --expect at-least-once, which does not check for them.',
  },
  'ignores-commit': {
    cause: 'The consumer resumed before its committed offset.',
    check: 'Look for a seek at startup or on assignment, and for offsets that are stored outside Kafka.',
    fix: 'Resume at the committed offset. With transactions, the consumer needs isolation.level=read_committed.',
  },
  'independent-consumers': {
    cause: 'Several consumers read the same partition independently.',
    check: 'Look for different group ids, and for partitions that are assigned manually.',
    fix: 'Let all processes subscribe with the same group.id.',
  },
  concurrent: {
    cause: 'The application processes or retries records of one key concurrently.',
    check: 'Look for thread pools, tasks that are not awaited, and retry queues.',
    fix: 'Finish each record before you start the next one of the same key.',
  },
  'open-transaction': {
    cause: 'A transaction is still open, which hides its output and all later records from read_committed consumers.',
    check:
      'Look for a code path that neither commits nor aborts, and for a transactional.id that changes at each start.',
    fix: 'End every transaction, and use a stable transactional.id or a lower transaction.timeout.ms.',
  },
  'keeps-exiting': {
    cause: 'The application keeps exiting before it gets past this record.',
    check: 'Read the last output of the application.',
    fix: 'Fix the error with which it exits. After a crash, it must tolerate records that it has already processed.',
  },
  'poison-record': {
    cause: 'The application cannot get past a record that it cannot parse.',
    check: 'Look for a parse error in the log that repeats for the same offset.',
    fix: 'Catch the error, send the record to a dead-letter topic or log it, and continue with the next record.',
  },
  'applied-twice': {
    cause: 'A record was processed again, and changed the state a second time.',
    check: 'Look for an increment or an append that does not check whether the record was already applied.',
    fix: "Store the record's id or offset in the same database transaction as the change, and skip known records.",
  },
  'left-group': {
    cause: 'The process is running, but its consumer has stopped or cannot join the group.',
    check: 'Look for an error that ended the consumer loop, and for a handler that exceeded max.poll.interval.ms.',
    fix: 'Restart the consumer or exit the process when the consumer stops.',
  },
  'client-blocked': {
    cause:
      'The client library is blocked in a transaction, because it has not found the group coordinator again after a fault.',
    check:
      'If the client is librdkafka or a binding such as confluent-kafka, look for send_offsets_to_transaction in a thread dump: that library has such a bug (issue 5511).',
    fix: 'Exit the process when a transaction takes too long, because the call can ignore its own timeout.',
  },
  blocked: {
    cause: 'The application is blocked, waits for more input, or needs more time.',
    check: 'Read its log or take a thread dump, and run again with a higher --recovery.',
    fix: 'Give every blocking call a timeout, and flush incomplete batches after a time limit.',
  },
} as const satisfies Readonly<Record<string, CauseText>>

/** A cause of wrong output. */
export type Cause = keyof typeof descriptions

/** The description of each cause. */
export const advice: Readonly<Record<Cause, CauseText>> = descriptions
