/** Reads everything that backups refer to, and compares it with their checksums. */
import { forEachLimited } from '../../io/concurrency.ts'
import { type ExtentFault, readExtent } from './extents.ts'
import {
  allExtents,
  type Extent,
  gapsOf,
  listBackupIds,
  type Manifest,
  manifestName,
  isComplete,
  readIfIntact,
  sizeOf,
} from './manifest.ts'
import type { Reporter } from './reporter.ts'
import type { ObjectStore } from './stores/object-store.ts'

/** An object that keeps backups from being restored. */
export interface BackupFault {
  readonly object: string
  readonly fault: ExtentFault
  /** The affected partition, or null if the object is a manifest. */
  readonly partition: string | null
  readonly backups: readonly number[]
}

/** The result of a verification. */
export interface Verification {
  /** The backups that have neither faults nor gaps. */
  readonly intact: readonly number[]
  readonly bytes: number
  readonly faults: readonly BackupFault[]
  /** The backups that have gaps or excluded topics. */
  readonly partial: readonly Manifest[]
}

const concurrentReads = 4

/** Reads each extent once, however many backups share it. Throws Failure if the store cannot be read. */
export async function verifyBackups(
  store: ObjectStore,
  ids: readonly number[],
  { progress, warn }: Reporter,
): Promise<Verification> {
  const partial: Manifest[] = []
  const faults: BackupFault[] = []
  const uses = new Map<string, Extent & { readonly partition: string; readonly backups: number[] }>()
  for (const id of ids) {
    const manifest = await readIfIntact<Manifest>(store, manifestName(id))
    if (manifest === undefined)
      faults.push({ object: manifestName(id), fault: 'corrupt', partition: null, backups: [id] })
    else if (!isComplete(manifest)) partial.push(manifest)
    for (const { name, partitions } of manifest?.topics ?? [])
      for (const [index, saved] of partitions.entries())
        for (const extent of allExtents(saved)) {
          const key = `${extent.object} ${extent.position}`
          if (!uses.has(key)) uses.set(key, { ...extent, partition: `${name}/${index}`, backups: [] })
          uses.get(key)?.backups.push(id)
        }
  }
  const tally = { records: 0, bytes: 0, expectedBytes: sizeOf([...uses.values()]).bytes }
  await forEachLimited([...uses.values()], concurrentReads, async ({ partition, backups, ...extent }) => {
    const result = await readExtent(store, extent)
    if (typeof result === 'string') faults.push({ object: extent.object, fault: result, partition, backups })
    tally.records += extent.records
    tally.bytes += extent.bytes
    progress(tally)
  })
  const remaining = faults.length === 0 ? ids : await listBackupIds(store)
  const exists = (id: number): boolean => remaining.includes(id)
  for (const id of ids) if (!exists(id)) warn(`backup ${id} was pruned during the verification.`)
  const withGaps = partial.filter((backup) => gapsOf(backup).length > 0).map(({ id }) => id)
  const flawed = new Set([...withGaps, ...faults.flatMap(({ backups }) => backups)])
  return {
    intact: ids.filter((id) => exists(id) && !flawed.has(id)),
    partial: partial.filter(({ id }) => exists(id)),
    bytes: tally.bytes,
    faults: faults
      .map((fault) => ({ ...fault, backups: fault.backups.filter(exists) }))
      .filter(({ backups }) => backups.length > 0),
  }
}
