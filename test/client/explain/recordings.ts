/**
 * Loads evidence that was recorded from real consumer groups. A recording is the result of `watchGroup`, as gzipped
 * JSON. Its name starts with the broker that it was recorded on: Samsa, or Apache Kafka 4.4.0.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import type { GroupEvidence } from '../../../lib/client/explain/group-evidence.ts'

const folder = join('test', 'client', 'explain', 'recordings')

/** Returns the names of all recordings. */
export function recordingNames(): readonly string[] {
  return readdirSync(folder).map((file) => file.replace('.json.gz', ''))
}

/** Loads a recording. */
export function recording(name: string): GroupEvidence {
  return JSON.parse(gunzipSync(readFileSync(join(folder, `${name}.json.gz`))).toString()) as GroupEvidence
}
