/** Schemas and request functions for the tests of the schema registry. */
import { Catalog } from '../../../lib/node/registry/catalog.ts'
import type { StoredRecord } from '../../../lib/node/registry/records.ts'
import type { Permits } from '../../../lib/node/registry/request.ts'
import { schemaJobs } from '../../../lib/node/registry/schema-jobs.ts'
import { decide } from '../../../lib/node/registry/router.ts'

/** Returns the text of an Avro record. Each field is a name, which has the type int, or a whole field. */
export function avro(...fields: (string | object)[]): string {
  return JSON.stringify({
    type: 'record',
    name: 'R',
    fields: fields.map((name) => (typeof name === 'string' ? { name, type: 'int' } : name)),
  })
}

/** Runs a job in this process. */
const run = async (job, input) => schemaJobs[job](input)

/** A registry without a broker, whose topic is an array. */
export class MemoryRegistry {
  readonly log: StoredRecord[] = []
  readonly catalog = new Catalog()
  permits: Permits = () => true

  constructor(records: readonly StoredRecord[] = []) {
    this.#append(records)
  }

  #append(records: readonly StoredRecord[]): void {
    for (const record of records) this.catalog.state.apply(record)
    this.log.push(...records)
  }

  /** Sends a request such as `GET /subjects`, and returns the text of the response. */
  async text(request: string, body?: object): Promise<string> {
    const [method = '', path = ''] = request.split(' ')
    const decision = await decide(
      { method, path, body: JSON.stringify(body ?? {}), permits: this.permits, run },
      this.catalog,
      'id',
    )
    this.#append(decision.records)
    return decision.body
  }

  async ask(request: string, body?: object) {
    return JSON.parse(await this.text(request, body))
  }

  /** Returns the error code of a request, or undefined if it succeeds. */
  async code(request: string, body?: object): Promise<number | undefined> {
    return (await this.ask(request, body)).error_code
  }

  /** Returns the schema's id, or the error code. */
  async register(subject: string, schema: string, more: object = {}): Promise<number> {
    const response = await this.ask(`POST /subjects/${encodeURIComponent(subject)}/versions`, { schema, ...more })
    return response.id ?? response.error_code
  }

  /** Returns the registry after a complete compaction and a restart. */
  compacted(): MemoryRegistry {
    const last = new Map(this.log.map((record) => [record.key, record]))
    return new MemoryRegistry(this.log.filter((record) => last.get(record.key) === record && record.value !== null))
  }
}

/** Maps items one after another, because the order of requests matters. */
export async function inTurn<Item, Result>(
  items: readonly Item[],
  map: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = []
  for (const item of items) results.push(await map(item))
  return results
}

/** Returns a record of `_schemas` as another registry writes it. */
export function foreignRecord(subject, version, id, schema, more = {}) {
  const key = JSON.stringify({ keytype: 'SCHEMA', subject, version, magic: 1, ...more })
  return { key, value: JSON.stringify({ subject, version, id, schema, deleted: false }) }
}

/** Returns an Avro field with a default. */
export const optional = (name) => ({ name, type: 'int', default: 0 })
