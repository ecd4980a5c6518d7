/** Warns when `samsa produce` writes plain text into a topic whose consumers expect a schema id. */
import type { Cluster } from '../../../client/cluster.ts'
import type { ProducerRecord } from '../../../client/producer/producer.ts'
import { mayHaveSchemas } from '../../../client/schemas/registry-presence.ts'
import { withTimeLimit } from '../../../client/time-limit.ts'
import { say } from '../shared/output.ts'

/** A registry that is unavailable delays the end of the command by at most this time. */
const timeoutMs = 2000

/** Watches the records of one command. The lookup runs during the writes, and its failure is ignored. */
export class SchemaWarning {
  readonly #cluster: Cluster
  readonly #topic: string
  readonly #checks: Partial<Record<'key' | 'value', Promise<void>>> = {}

  constructor(cluster: Cluster, topic: string) {
    this.#cluster = cluster
    this.#topic = topic
  }

  /** Notes a record as it is sent, and returns it. */
  sent(record: ProducerRecord): ProducerRecord {
    if (this.#checks.value === undefined && isPlain(record, 'value')) this.#checks.value = this.#check('value')
    if (this.#checks.key === undefined && isPlain(record, 'key')) this.#checks.key = this.#check('key')
    return record
  }

  /** Waits for the lookups that have started. */
  async finish(): Promise<void> {
    await Promise.all(Object.values(this.#checks))
  }

  async #check(part: 'key' | 'value'): Promise<void> {
    const subject = `${this.#topic}-${part}`
    const lookUp = async (): Promise<unknown> =>
      (await mayHaveSchemas(this.#cluster)) &&
      (await import('../../../client/schemas/open-registry.ts'))
        .openRegistry(this.#cluster, undefined, timeoutMs)
        .version(subject)
    if ((await withTimeLimit(this.#cluster.deps.clock, timeoutMs, '', lookUp()).catch(() => false)) === false) return
    const flag = part === 'value' ? '--encode' : `--key-subject ${subject}`
    say(
      `samsa: warning: the ${part}s are stored without a schema id, although subject "${subject}" has a schema, so its deserializers will reject them. Add ${flag} to encode them.`,
    )
  }
}

function isPlain(record: ProducerRecord, part: 'key' | 'value'): boolean {
  const first = record[part]?.[0] ?? 0
  return first !== 0 && record.headers?.some(({ key }) => key === `__${part}_schema_id`) !== true
}
