/**
 * Records that a release may skip. A release rejects every other record that it does not know, so a new record type
 * must wait until all nodes are upgraded. An extension need not, but no decision may depend on every node applying it.
 *
 * In the log and in snapshots, an extension is stored as the deletion of a topic config that cannot exist, which
 * changes nothing in any release.
 */
import type { ExtensionRecord, MetadataRecord, StoredRecord } from './records.ts'

/** Returns the form in which a record is stored. */
export function storedForm(record: MetadataRecord): StoredRecord {
  if (record.type !== 'extension') return record
  const name = `${record.name} ${record.value}`
  return { type: 'config', resourceType: 'topic', resourceName: '', name, value: undefined }
}

/** Returns the extension that a stored record stands for, if there is one. No real config has a space in its name. */
export function extensionIn(record: StoredRecord): ExtensionRecord | undefined {
  if (record.type !== 'config' || record.resourceType !== 'topic' || record.value !== undefined) return undefined
  const space = record.name.indexOf(' ')
  if (space < 0 || !record.name.startsWith('samsa.')) return undefined
  return {
    type: 'extension',
    name: record.name.slice(0, space) as ExtensionRecord['name'],
    value: record.name.slice(space + 1),
  }
}
