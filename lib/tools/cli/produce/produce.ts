/** `samsa produce` */
import type { ProduceFlags } from './flags.ts'
import { createReadStream } from 'node:fs'
import type { BatchOutcome } from '../../../client/producer/batch-queue.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ResponseError, withOperation } from '../../../client/errors.ts'
import { BatchingProducer, type ProducerOptions } from '../../../client/producer/producer.ts'
import { withCluster } from '../shared/with-cluster.ts'
import {
  exit,
  Failure,
  failureOf,
  noSuchPartition,
  readFailure,
  systemCode,
  usageFailure,
} from '../../common/failure.ts'
import { inputName } from '../../common/input.ts'
import { bytes, count, duration, plural } from '../../../common/quantities.ts'
import { printJson, Progress, progressText, say } from '../shared/output.ts'
import { encodingAdvice, nulProblem, utf8Problem } from '../../common/text-encoding.ts'
import { systemClock } from '../../../common/system-deps.ts'
import type { RecordEncoder } from './encoding.ts'
import { objectLines } from './json-document.ts'
import { ProducePace } from './pace.ts'
import { SchemaWarning } from './schema-warning.ts'
import { beginTransaction, newTransactions } from './transaction.ts'
import { findInvalidUtf8, type InputFormat, type Lines, lines, recordReader } from './record-input.ts'
import { withoutSuspensions } from './waking-clock.ts'

type Append = BatchingProducer['append']

interface Tally {
  readonly startedAt: number
  records: number
  bytes: number
  failed: number
  /** Failed records that may have been stored. */
  unknown: number
  failure: Error | undefined
  readonly partitions: Map<number, { partition: number; records: number; firstOffset: number; lastOffset: number }>
}

/** Writes every line as a record. After a failure, it still waits for the records that are in flight. */
export async function produce(topic: string, files: readonly string[], flags: ProduceFlags): Promise<void> {
  checkFlags(files, flags)
  const work = async (cluster: Cluster, timeoutMs: number): Promise<void> => {
    await checkTopic(cluster, topic, flags.partition, timeoutMs)
    const encode = await encoderFor(cluster, topic, flags, timeoutMs)
    const tally: Tally = {
      startedAt: performance.now(),
      records: 0,
      bytes: 0,
      failed: 0,
      unknown: 0,
      failure: undefined,
      partitions: new Map(),
    }
    const progress = new Progress()
    const pace = new ProducePace(
      () => performance.now(),
      (text) => {
        progress.clear()
        say(text)
      },
    )
    const options: Partial<ProducerOptions> = {
      acks: flags.acks === 'all' ? -1 : flags.acks === '1' ? 1 : 0,
      codec: flags.codec,
      deliveryTimeoutMs: timeoutMs,
      waitsForProgress: true,
      onThrottle: (ms) => pace.paused(ms),
      requestTimeoutMs: timeoutMs,
      onOutcome: (outcome) => {
        tallyOutcome(tally, outcome)
        pace.finished(outcome.records)
        if (flags.quiet !== true) progress.show(() => progressText(tally, performance.now() - tally.startedAt))
      },
    }
    const transactions = flags.transaction === true ? newTransactions(cluster, options, timeoutMs) : undefined
    const producer =
      transactions === undefined
        ? new BatchingProducer(cluster, options)
        : await beginTransaction(transactions, cluster, timeoutMs)
    const warning = new SchemaWarning(cluster, topic)
    const append: Append = (name, record) => producer.append(name, warning.sent(record))
    let inputFailure: Error | undefined
    try {
      await sendAll({ append }, pace, topic, files, { ...flags, encoder: encode }, tally)
    } catch (error) {
      inputFailure = inputFailureOf(error)
    }
    await producer.flush()
    const isComplete = tally.failure === undefined && inputFailure === undefined
    if (isComplete) await transactions?.commit()
    else await transactions?.abort()
    progress.clear()
    await warning.finish()
    if (isComplete || transactions === undefined || flags.json === true) summarize(topic, flags, tally)
    else if (flags.quiet !== true) say(`The transaction was aborted, so no records were committed to "${topic}".`)
    if (tally.failure !== undefined) throw deliveryFailure(topic, tally)
    if (inputFailure !== undefined) throw inputFailure
  }
  return withCluster(flags, work, withoutSuspensions(systemClock))
}

function checkFlags(files: readonly string[], flags: ProduceFlags): void {
  const { input, keyField } = flags
  if (flags.transaction === true && flags.acks !== 'all') throw usageFailure('--transaction needs --acks all.')
  if (keyField !== undefined && (input !== 'csv' || flags.key !== undefined))
    throw usageFailure('--key-field needs --input csv, and cannot be used with --key.')
  if (input === 'csv' && (flags.keySeparator ?? flags.nullValue) !== undefined)
    throw usageFailure(
      '--input csv cannot be used with --key-separator or --null-value.',
      '--key-field selects the key.',
    )
  if ((input ?? flags.json ?? flags.quiet) === undefined && files.some((file) => /\.[ct]sv$/i.test(file)))
    say('samsa: every line becomes a record, including a header. --input csv stores rows as JSON objects instead.')
}

/** Loads the code for schemas only if a flag asks for them. */
async function encoderFor(
  cluster: Cluster,
  topic: string,
  flags: ProduceFlags,
  timeoutMs: number,
): Promise<RecordEncoder | undefined> {
  const { encode, subject, schema, schemaVersion, message, keySubject, registry, proto } = flags
  if (
    [encode, subject, schema, schemaVersion, message, keySubject, registry, proto].every((flag) => flag === undefined)
  )
    return undefined
  return (await import('./encoding.ts')).openRecordEncoder(cluster, topic, flags, timeoutMs)
}

async function checkTopic(
  cluster: Cluster,
  topic: string,
  partition: number | undefined,
  timeoutMs: number,
): Promise<void> {
  let partitions: number
  try {
    partitions = (await cluster.retry(timeoutMs, () => cluster.topic(topic))).partitions.length
  } catch (error) {
    throw failureOf(withOperation('write', error), topic)
  }
  if (partition === undefined || partition < partitions) return
  throw noSuchPartition(topic, partition, partitions)
}

async function sendAll(
  producer: { readonly append: Append },
  pace: ProducePace,
  topic: string,
  files: readonly string[],
  flags: ProduceFlags & { readonly encoder: RecordEncoder | undefined },
  tally: Tally,
): Promise<void> {
  const { encoder } = flags
  const format: InputFormat = {
    json: (flags.input ?? (flags.json === true ? 'json' : 'lines')) === 'json',
    keySeparator: flags.keySeparator === undefined ? undefined : unescaped(flags.keySeparator),
    nullValue: flags.nullValue,
    key: flags.key,
    headers: flags.header ?? [],
    partition: flags.partition,
    ignoresPartitions: flags.ignorePartitions === true,
  }
  const read = recordReader(format)
  if (files.length === 0 && process.stdin.isTTY) say(`Type one record per line, and end with Ctrl-D.`)
  for (const file of files.length === 0 ? ['-'] : files) {
    if (flags.input === 'csv') {
      const rows = await (await import('./csv-input.ts')).readCsv(file, { ...flags, formsOf: encoder?.formsOf })
      // All rows are encoded first, so that a file with an invalid row sends nothing.
      const records = rows.map(({ line, key, value }) => {
        const record = { ...read(value, line), value, ...(key === undefined ? {} : { key }) }
        return encoder?.encode(record, line) ?? record
      })
      for (const record of records) {
        await producer.append(topic, record)
        await pace.sent(record.value?.length ?? 0)
        if (tally.failure !== undefined) return
      }
      continue
    }
    const input = lines(open(file))
    let hasWarned = format.json || encoder !== undefined
    for await (const batch of format.json ? objectLines(input, inputName(file)) : input) {
      const problem = hasWarned ? undefined : textProblem(batch)
      if (problem !== undefined) {
        say(`samsa: ${problem}`)
        hasWarned = true
      }
      for (const [index, line] of batch.texts.entries()) {
        const record = read(line, batch.first + index)
        // A blank line is not JSON, so it holds no record to encode.
        if (record === undefined || (encoder !== undefined && line.length === 0)) continue
        const room = producer.append(topic, encoder?.encode(record, batch.first + index) ?? record)
        if (room !== undefined) await room
        const turn = pace.sent(line.length)
        if (turn !== undefined) await turn
        if (tally.failure !== undefined) return
      }
    }
  }
}

/** Returns a warning if the lines are not valid text. They are still stored unchanged, because values may be binary. */
function textProblem(batch: Lines): string | undefined {
  const { first, texts } = batch
  const start = first === 1 ? texts[0] : undefined
  if (texts.length === 1 && start?.includes(13) === true)
    return 'line 1 has carriage returns. They are not treated as line endings, so the line is stored as one record.'
  const advice = `Its bytes are stored unchanged.\n  ${encodingAdvice}`
  if (start?.[0] === 0 || start?.[1] === 0) return `line 1 ${nulProblem}. ${advice}`
  const index = findInvalidUtf8(batch)
  const problem = utf8Problem(texts[index] ?? Buffer.alloc(0))
  return problem === undefined ? undefined : `line ${first + index} ${problem.text}. ${advice}`
}

function open(file: string): AsyncIterable<Buffer> {
  if (file === '-') return process.stdin
  return openFile(file)
}

async function* openFile(file: string): AsyncGenerator<Buffer> {
  try {
    for await (const chunk of createReadStream(file, { highWaterMark: 256 * 1024 })) yield chunk as Buffer
  } catch (error) {
    throw systemCode(error) === undefined ? error : readFailure(file, error)
  }
}

/** Expands the escapes `\t` and `\0`, which shells pass through literally. */
export function unescaped(text: string): string {
  return text.replaceAll('\\t', '\t').replaceAll('\\0', '\0')
}

function tallyOutcome(tally: Tally, outcome: BatchOutcome): void {
  if (outcome.error !== undefined) {
    tally.failed += outcome.records
    if (outcome.mayBeStored) tally.unknown += outcome.records
    tally.failure ??= outcome.error
    return
  }
  tally.records += outcome.records
  tally.bytes += outcome.bytes
  const { partition, baseOffset, records } = outcome
  const last = baseOffset < 0 ? -1 : baseOffset + records - 1
  const existing = tally.partitions.get(partition)
  if (existing === undefined)
    tally.partitions.set(partition, { partition, records, firstOffset: baseOffset, lastOffset: last })
  else {
    existing.records += records
    existing.lastOffset = Math.max(existing.lastOffset, last)
    existing.firstOffset = Math.min(existing.firstOffset, baseOffset)
  }
}

function summarize(topic: string, flags: ProduceFlags, tally: Tally): void {
  if (flags.json === true) {
    const partitions = [...tally.partitions.values()].sort((a, b) => a.partition - b.partition)
    printJson({
      topic,
      records: tally.records,
      bytes: tally.bytes,
      failed: tally.failed,
      unknown: tally.unknown,
      partitions,
    })
  } else if (flags.quiet !== true) {
    const acknowledged = flags.acks === '0' ? ' (without acknowledgement)' : ''
    const took = duration(performance.now() - tally.startedAt)
    const to = tally.partitions.size === 0 ? '' : `, ${plural(tally.partitions.size, 'partition')}`
    say(`${plural(tally.records, 'record')} to "${topic}"${to}, ${bytes(tally.bytes)}, in ${took}${acknowledged}.`)
  }
}

function inputFailureOf(error: unknown): Error {
  if (error instanceof ResponseError && error.detail?.includes('has no partition') === true)
    return new Failure(exit.notFound, error.detail, {
      advice: 'Add --ignore-partitions to place the records of an export by their keys.',
      cause: error,
    })
  return error instanceof Error ? error : new Error(String(error))
}

function deliveryFailure(topic: string, tally: Tally): Failure {
  const why = failureOf(tally.failure, topic)
  const { failed, unknown, records } = tally
  const which = unknown === failed ? '' : `${count(unknown)} of them `
  const result = unknown === 0 ? 'were not stored' : `were not acknowledged, and ${which}may have been stored`
  return why.with({ message: `${count(failed)} of ${plural(failed + records, 'record')} ${result}: ${why.message}` })
}
