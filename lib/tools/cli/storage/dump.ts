/** `samsa storage dump` */
import type { LogDumpFlags } from './flags.ts'
import type { ConsumedRecord } from '../../../client/consumer/fetched-batches.ts'
import { bytesJson } from '../../../client/consumer/record-json.ts'
import { type LogPage, type StoredBatch, storedBatch, storedRecords } from '../../../client/admin/stored-log.ts'
import type { topicPartition } from '../shared/parsers.ts'
import { exit, Failure } from '../../common/failure.ts'
import { type StoredReplica, withLogs } from './log-source.ts'
import { bytes, count, plural } from '../../../common/quantities.ts'
import { print, printJson, styled } from '../shared/output.ts'
import { isoTime } from '../shared/time.ts'

/** Prints the batches of a partition, and with `--records` their records. */
export async function logDump(
  { topic, partition }: ReturnType<typeof topicPartition>,
  flags: LogDumpFlags,
): Promise<void> {
  return withLogs(flags, async (source) => {
    const [replica] = await source.find(topic, partition)
    if (replica === undefined) throw new Failure(exit.notFound, `${topic}/${partition} has no replica.`)
    let offset = flags.from ?? -1
    let left = flags.max ?? Infinity
    for (let isFirst = true; ; isFirst = false) {
      const page = await source.read(replica, offset)
      if (isFirst) printHeading(replica, page, flags)
      for (const batch of page.batches) {
        if (left-- <= 0) return
        await printBatch(replica, batch, flags)
      }
      if (page.nextOffset >= page.storedEndOffset || page.nextOffset <= offset) return
      offset = page.nextOffset
    }
  })
}

function printHeading({ topic, partition, nodeId }: StoredReplica, page: LogPage, flags: LogDumpFlags): void {
  const { logStartOffset, highWatermark, storedEndOffset, sizeBytes, isDamaged, segments } = page
  if (flags.json === true) {
    const summary = {
      logStartOffset,
      highWatermark: highWatermark < 0 ? null : highWatermark,
      storedEndOffset,
      sizeBytes,
      isDamaged,
    }
    printJson({ log: { topic, partition, node: nodeId, ...summary, segments } })
    return
  }
  const watermark = highWatermark < 0 ? '' : `, high watermark ${highWatermark}`
  const extent = `offsets ${logStartOffset} to ${storedEndOffset}${watermark}, ${bytes(sizeBytes)} in ${plural(segments.length, 'segment')}`
  print(`${styled(`${topic}/${partition}`, 'bold')}  on node ${nodeId}: ${extent}`)
  if (isDamaged) print(styled('The log is corrupt: some stored data is missing.', 'red'))
  print(
    styled(columns(['BASE', 'LAST', 'RECORDS', 'EPOCH', 'CODEC', 'BYTES', 'MAX TIMESTAMP', 'PRODUCER', '']), 'bold'),
  )
}

const widths = [10, 10, 8, 6, 7, 9, 25, 24, 0]

function columns(cells: readonly (string | number)[]): string {
  const aligned = cells.map((cell, index) => {
    const width = widths[index] ?? 0
    return index < 4 || index === 5 ? String(cell).padStart(width) : String(cell).padEnd(width)
  })
  return aligned.join(' ').trimEnd()
}

async function printBatch({ topic, partition }: StoredReplica, raw: Buffer, flags: LogDumpFlags): Promise<void> {
  const batch = storedBatch(raw)
  const records = flags.records === true && batch.isSound ? await storedRecords(raw, topic, partition) : undefined
  if (flags.json === true) {
    printJson({
      batch,
      ...(records === undefined ? {} : { records: records.map((record) => recordJson(record, batch)) }),
    })
    return
  }
  const { producerId, producerEpoch, baseSequence, lastSequence } = batch
  const producer =
    producerId < 0
      ? '-'
      : `${producerId}:${producerEpoch}${baseSequence < 0 ? '' : ` #${baseSequence}-${lastSequence}`}`
  const notes = [
    ...(batch.isControl ? ['control'] : []),
    ...(batch.isTransactional ? ['transactional'] : []),
    ...(batch.timestampType === 'append' ? ['append time'] : []),
    ...(batch.isSound ? [] : [styled('WRONG CHECKSUM', 'red')]),
  ]
  const maxTimestamp = batch.maxTimestamp < 0 ? '-' : isoTime(batch.maxTimestamp)
  print(
    columns([
      batch.baseOffset,
      batch.lastOffset,
      batch.records,
      batch.leaderEpoch,
      batch.codec,
      batch.sizeBytes,
      maxTimestamp,
      producer,
      notes.join(', '),
    ]),
  )
  for (const record of records ?? []) print(recordLine(record, batch))
}

/** The type of a transaction marker; undefined for other records. */
function markerOf({ key }: ConsumedRecord, batch: StoredBatch): string | undefined {
  if (!batch.isControl || key === null || key.length < 4) return undefined
  const type = key.readInt16BE(2)
  return type === 0 ? 'abort' : type === 1 ? 'commit' : `marker ${type}`
}

function recordJson(record: ConsumedRecord, batch: StoredBatch) {
  const { offset, timestamp, key, value, headers } = record
  const shown = headers.map((header) => ({ key: header.key, value: bytesJson(header.value) }))
  const marker = batch.isControl ? { marker: markerOf(record, batch) ?? null } : {}
  return { offset, timestamp, key: bytesJson(key), value: bytesJson(value), headers: shown, ...marker }
}

/** Longer keys and values are truncated. */
const maxLength = 120

function recordLine(record: ConsumedRecord, batch: StoredBatch): string {
  const text = (data: Buffer | null): string => {
    const shown = bytesJson(data)
    const full = typeof shown === 'object' && shown !== null ? `base64:${shown.base64}` : JSON.stringify(shown)
    return full.length <= maxLength ? full : `${full.slice(0, maxLength)}… (${count(data?.length ?? 0)} bytes)`
  }
  const marker = markerOf(record, batch)
  const headers = record.headers.map(({ key, value }) => ` ${key}=${text(value)}`).join('')
  return `${String(record.offset).padStart(12)}  ${isoTime(record.timestamp)}  ${marker ?? `${text(record.key)} → ${text(record.value)}`}${headers}`
}
