/** Chooses a backup by its id or by a time. All functions throw Failure. */
import type { Timestamp } from '../../common/ids.ts'
import { exit, Failure } from '../common/failure.ts'
import { type Manifest, manifestName, readIfIntact, requireBackupIds } from './manifest.ts'
import type { Reporter } from './reporter.ts'
import type { ObjectStore } from './stores/object-store.ts'

/** The id of a backup, or a time that selects the newest backup at or before it. */
export type BackupChoice = { readonly id: number } | { readonly time: Timestamp }

/** The backups on both sides of a time. */
export interface Neighbours {
  readonly before: Manifest | undefined
  readonly after: Manifest | undefined
}

/** Returns the id of the chosen backup, which by default is the newest one. */
export async function selectBackup(
  store: ObjectStore,
  choice: BackupChoice | undefined,
  reporter: Reporter,
): Promise<number> {
  if (choice === undefined || 'id' in choice) return (await requireBackupIds(store, choice?.id)).at(-1) as number
  const { before, after } = await backupsAround(store, choice.time, reporter)
  if (before !== undefined) return before.id
  const time = new Date(choice.time).toISOString()
  throw new Failure(exit.notFound, `there is no backup from ${time} or earlier in ${store.location}.`, {
    advice: after === undefined ? undefined : `The oldest backup is from ${after.time}.`,
  })
}

/** Returns the newest backup at or before `time`, and the backup that follows it. */
export async function backupsAround(store: ObjectStore, time: Timestamp, { warn }: Reporter): Promise<Neighbours> {
  let after: Manifest | undefined
  for (const id of (await requireBackupIds(store)).toReversed()) {
    const manifest = await readIfIntact<Manifest>(store, manifestName(id))
    if (manifest === undefined) warn(`${manifestName(id)} is corrupt, so backup ${id} is not considered.`)
    else if (Date.parse(manifest.time) <= time) return { before: manifest, after }
    else after = manifest
  }
  return { before: undefined, after }
}
