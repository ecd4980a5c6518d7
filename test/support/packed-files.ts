/** Unpacks the fixtures that hold a data directory of an earlier release. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { gunzipSync } from 'node:zlib'

/** Writes `files`, which maps relative paths to gzipped content in base64. */
export function unpackFiles(files: Readonly<Record<string, string>>, directory: string): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    writeFileSync(join(directory, name), gunzipSync(Buffer.from(text, 'base64')))
  }
}
