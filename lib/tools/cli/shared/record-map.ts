/** `--map FILE`: loads a user's function that transforms or drops records while they are copied. */
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { ChangedRecord, RecordMap } from '../../../client/api/records.ts'
import type { ConsumedRecord } from '../../../client/consumer/fetched-batches.ts'
import type { RecordChange } from '../../../client/producer/copy-records.ts'
import { exit, Failure, readFailure, systemCode, usageFailure } from '../../common/failure.ts'

/** Loads the file. Throws Failure. */
export async function loadRecordMap(file: string | undefined): Promise<RecordChange | undefined> {
  if (file === undefined) return undefined
  let module: { readonly default?: unknown }
  try {
    module = (await import(pathToFileURL(resolve(file)).href)) as typeof module
  } catch (error) {
    if (systemCode(error) === 'ERR_MODULE_NOT_FOUND' && String(error).includes(`'${resolve(file)}'`))
      throw readFailure(file, Object.assign(new Error(), { code: 'ENOENT' }))
    throw new Failure(exit.failed, `--map ${file} cannot be loaded: ${String(error)}`, { cause: error })
  }
  const map = module.default
  if (typeof map !== 'function')
    throw usageFailure(
      `the default export of --map ${file} is not a function.`,
      'Write "export default (record) => record", or "module.exports = (record) => record" in a .cjs file.',
    )
  return changeOf(file, map as RecordMap)
}

function changeOf(file: string, map: RecordMap): RecordChange {
  return (record, { topic, partition }) => {
    const { offset, timestamp, key, value, headers } = record
    try {
      const changed = map({
        topic,
        partition,
        offset,
        timestamp,
        key,
        value,
        headers: headers.map((header) => [header.key, header.value]),
      })
      if (changed === null) return []
      const all = Array.isArray(changed) ? (changed as readonly ChangedRecord[]) : [changed as ChangedRecord]
      return all.map((result) => encoded(result, record))
    } catch (error) {
      throw new Failure(
        exit.failed,
        `--map ${file} failed at ${topic}/${partition}, offset ${offset}: ${String(error)}`,
        {
          detail: error instanceof Error ? error.stack : undefined,
          cause: error,
        },
      )
    }
  }
}

function encoded({ key, value, headers = [], timestamp }: ChangedRecord, from: ConsumedRecord): ConsumedRecord {
  const pairs = Symbol.iterator in headers ? [...headers] : Object.entries(headers)
  return {
    offset: from.offset,
    timestamp: timestamp ?? from.timestamp,
    key: bytesOf('key', key ?? null),
    value: bytesOf('value', value),
    headers: pairs.map(([name, headerValue]) => ({ key: name, value: bytesOf(`header ${name}`, headerValue) })),
  }
}

function bytesOf(what: string, value: unknown): Buffer | null {
  if (value === null) return null
  if (typeof value === 'string') return Buffer.from(value)
  if (value instanceof Uint8Array) return Buffer.from(value.buffer, value.byteOffset, value.length)
  throw new TypeError(`the ${what} must be a string, a Buffer or null`)
}
