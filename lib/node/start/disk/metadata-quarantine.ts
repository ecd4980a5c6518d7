/**
 * Moves a metadata log that belongs to a discarded history into the quarantine, so that the node can fetch the
 * cluster's log. The quarantined log has one JSON value for each metadata record.
 */
import type { Logger } from '../../../common/deps.ts'
import { assignOffset } from '../../../common/record-batch.ts'
import { buildBatch } from '../../../protocol/records/batch-builder.ts'
import { quarantinedMetadataId } from '../../broker/recovery/quarantine.ts'
import { type DecodedEntry, decodeEntry } from '../../quorum/record-codec.ts'
import { isCorruption, type MetadataStore, type Store } from '../../../../storage/types.ts'

const pageBytes = 1 << 20
const recordsPerBatch = 1000

/** Quarantines the log if the previous run has detected a fork. Every step may be repeated after a crash. */
export async function quarantineForkedMetadata(store: Store, logger: Logger): Promise<void> {
  const { history, metadata } = store
  if (history?.fork?.state !== 'detected') return
  try {
    if (metadata.endOffset > 0) await copyMetadata(store)
  } catch (error) {
    // A store that has lost writes creates no logs until the node has registered, which needs the cluster's metadata.
    if (!isCorruption(error)) throw error
    logger.error({ err: error }, 'could not quarantine the metadata log of the discarded history')
  }
  await store.discardMetadata()
  // The node has given up entries that it has acknowledged, so its vote must not count until it has caught up.
  await store.saveHistory({ ...history, suspicion: 'outdated', fork: { ...history.fork, state: 'quarantined' } })
}

async function copyMetadata({ metadata, logs, history }: Store): Promise<void> {
  const log = await logs.open({
    topicId: quarantinedMetadataId(metadata.endOffset, history?.runNumber ?? 0),
    partition: 0,
  })
  await log.resetTo(0)
  for await (const { timestamp, records } of entriesOf(metadata)) {
    // An export must not spread password hashes.
    const values = records.filter(({ type }) => type !== 'scramCredential').map((record) => JSON.stringify(record))
    for (let from = 0; from < values.length; from += recordsPerBatch) {
      const inputs = values.slice(from, from + recordsPerBatch)
      const batch = buildBatch(inputs.map((value) => ({ key: null, value: Buffer.from(value), timestamp })))
      assignOffset(batch, log.logEndOffset, 0)
      await log.append([batch])
    }
  }
  await logs.flush()
}

async function* entriesOf(metadata: MetadataStore): AsyncGenerator<DecodedEntry> {
  const snapshot = await metadata.latestSnapshot()
  if (snapshot !== undefined) yield decodeEntry(snapshot.bytes)
  for (let offset = Math.max(metadata.startOffset, snapshot?.endOffset ?? 0); offset < metadata.endOffset;) {
    const entries = await metadata.read(offset, pageBytes)
    for (const { bytes } of entries) yield decodeEntry(bytes)
    offset += entries.length
  }
}
