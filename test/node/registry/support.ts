/** Schemas and request functions for the tests of the schema registry. */
import { Catalog } from '../../../lib/node/registry/catalog.ts'
import type { StoredRecord } from '../../../lib/node/registry/records.ts'
import type { Permits } from '../../../lib/node/registry/request.ts'
import { decide } from '../../../lib/node/registry/router.ts'

/** Returns the text of an Avro record. Each field is a name, which has the type int, or a whole field. */
export function avro(...fields: (string | object)[]): string {
  return JSON.stringify({
    type: 'record',
    name: 'R',
    fields: fields.map((name) => (typeof name === 'string' ? { name, type: 'int' } : name)),
  })
}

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
  text(request: string, body?: object): string {
    const [method = '', path = ''] = request.split(' ')
    const decision = decide(
      { method, path, body: JSON.stringify(body ?? {}), permits: this.permits },
      this.catalog,
      'id',
    )
    this.#append(decision.records)
    return decision.body
  }

  ask(request: string, body?: object) {
    return JSON.parse(this.text(request, body))
  }

  /** Returns the error code of a request, or undefined if it succeeds. */
  code(request: string, body?: object): number | undefined {
    return this.ask(request, body).error_code
  }

  /** Returns the schema's id, or the error code. */
  register(subject: string, schema: string, more: object = {}): number {
    const response = this.ask(`POST /subjects/${encodeURIComponent(subject)}/versions`, { schema, ...more })
    return response.id ?? response.error_code
  }

  /** Returns the registry after a complete compaction and a restart. */
  compacted(): MemoryRegistry {
    const last = new Map(this.log.map((record) => [record.key, record]))
    return new MemoryRegistry(this.log.filter((record) => last.get(record.key) === record && record.value !== null))
  }
}
