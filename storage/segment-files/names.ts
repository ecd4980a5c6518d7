/** The names of segment files and their folders, such as `orders-3.17/00000000000000001000.42.log`. */
import type { LogNumber } from '../leveldb/keys.ts'
import type { FileIdentity } from './segment-file.ts'

/** Topic names are cut to this length, so that the whole name stays below the usual limit of 255 bytes. */
const maxTopicLength = 200

/** Returns the name of a log's folder. The log number makes it unique, even where names are case-insensitive. */
export function folderName(topic: string, partition: number, log: LogNumber): string {
  const name = `${topic.slice(0, maxTopicLength).replace(/[^\w.-]/g, '_')}-${partition}.${log}`
  // Windows reserves the names of devices, with any extension.
  return /^(con|prn|aux|nul|com\d|lpt\d)\./i.test(name) ? `_${name}` : name
}

/** Returns the name of a file. Kafka's tools take the number before the first dot as the base offset. */
export function fileName({ from, id }: FileIdentity): string {
  return `${String(from).padStart(20, '0')}.${id}.log`
}

/** A listed path. `id` is undefined for the folder itself. */
export interface ParsedPath {
  readonly folder: string
  readonly log: LogNumber
  readonly id: number | undefined
}

/** Parses a path of `FileFolder.list`. Returns undefined if Samsa would not have created it. */
export function parsePath(path: string): ParsedPath | undefined {
  const [, folder, log, id] = /^([\w.-]+-\d+\.(\d+))\/(?:\d{20}\.(\d+)\.log)?$/.exec(path) ?? []
  return folder === undefined ? undefined : { folder, log: Number(log), id: id === undefined ? undefined : Number(id) }
}
