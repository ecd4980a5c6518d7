/**
 * Compares the schema ids in copied records with the target's registry, because an id means something only in the
 * registry that has assigned it. On request, it registers the schemas in the target, and translates the ids.
 */
import type { Cluster } from '../../../client/cluster.ts'
import { type ConsumedRecord, decodedBatch, type FetchedBatch } from '../../../client/consumer/fetched-batches.ts'
import type { RecordChange } from '../../../client/producer/copy-records.ts'
import { RegistryResponseError } from '../../../client/schemas/errors.ts'
import { openRegistry } from '../../../client/schemas/open-registry.ts'
import {
  parseSource,
  type RegistryClient,
  unlessNotFound,
  type VersionJson,
} from '../../../client/schemas/registry-client.ts'
import { mayHaveSchemas } from '../../../client/schemas/registry-presence.ts'
import type { RecordPart, SchemaId } from '../../../client/schemas/wire-format.ts'
import { messageOf } from '../../../common/errors.ts'
import type { Millis } from '../../../common/ids.ts'
import type { SchemaSource } from '../../../schema/references.ts'
import { exit, Failure, failureOf } from '../failure.ts'
import { type CarriedSchema, type CarriedSchemas, plainSubject } from './carried-schemas.ts'
import { idsIn, recordParts, withNewId } from './record-ids.ts'

/** The two sides of a copy. */
export interface TransferOptions {
  readonly source: () => Promise<CarriedSchemas>
  readonly target: Cluster
  readonly rename: (topic: string) => string
  readonly mode: 'compare' | 'copy'
  /** The way to copy the schemas too, for warnings. */
  readonly advice: string
  readonly warn: (text: string) => void
  readonly timeoutMs: Millis
}

/** The keys or the values of a source topic. */
interface Side {
  readonly topic: string
  readonly part: RecordPart
  /** The ids that have been examined, each with its replacement if it needs one. */
  readonly ids: Map<SchemaId, number | undefined>
  unknownIds: number
  hasWarned: boolean
}

/** Binary data that has this many unknown ids, and no known one, is not examined further. */
const maxUnknownIds = 100
/** A comparison decodes one batch of each topic in this time, so that it does not slow a copy down. */
const sampleMs: Millis = 1000

/** The schemas of one copy. Only the mode `copy` throws, because a comparison must not stop the records. */
export class SchemaTransfer {
  readonly #options: TransferOptions
  readonly #registry: RegistryClient
  readonly #sides = new Map<string, Side>()
  readonly #sampledAt = new Map<string, Millis>()
  readonly #registered = new Map<string, VersionJson>()
  #isUnavailable = false

  constructor(options: TransferOptions) {
    this.#options = options
    this.#registry = openRegistry(options.target, undefined, options.timeoutMs)
  }

  /** Returns a change that translates the ids of the examined records, and then applies `next`. */
  before(next: RecordChange | undefined): RecordChange | undefined {
    if (this.#options.mode === 'compare') return next
    return (record, from) => {
      const changed = recordParts.reduce(
        (one, part) => withNewId(one, part, this.#sideOf(from.topic, part).ids),
        record,
      )
      return next?.(changed, from) ?? [changed]
    }
  }

  /** Examines batches of one topic before they are copied. */
  async examineBatches(batches: readonly FetchedBatch[]): Promise<void> {
    const { mode, target } = this.#options
    const committed = batches.filter(({ skipped }) => !skipped)
    if (mode === 'copy') {
      for (const batch of committed) await this.examine(batch.topic, (await decodedBatch(batch)).records)
      return
    }
    const [sample, now] = [committed.at(-1), target.deps.clock.monotonic()]
    if (sample === undefined || now - (this.#sampledAt.get(sample.topic) ?? -Infinity) < sampleMs) return
    this.#sampledAt.set(sample.topic, now)
    // A batch that cannot be decoded is copied as it is, or fails the copy with a better message.
    for (const batch of new Set([committed[0] ?? sample, sample]))
      await this.examine(batch.topic, (await decodedBatch(batch).catch(() => undefined))?.records ?? [])
  }

  /** Examines records before they are copied. */
  async examine(topic: string, records: readonly ConsumedRecord[]): Promise<void> {
    for (const part of recordParts) {
      const side = this.#sideOf(topic, part)
      for (const id of idsIn(records, part)) {
        const isBinary = side.unknownIds >= maxUnknownIds && side.unknownIds === side.ids.size
        if (side.ids.has(id) || isBinary || this.#isUnavailable) continue
        side.ids.set(id, await this.#examineId(side, id).catch((error: unknown) => this.#failed(side, error)))
      }
    }
  }

  #sideOf(topic: string, part: RecordPart): Side {
    let side = this.#sides.get(`${topic}-${part}`)
    if (side === undefined)
      this.#sides.set(`${topic}-${part}`, (side = { topic, part, ids: new Map(), unknownIds: 0, hasWarned: false }))
    return side
  }

  #failed(side: Side, error: unknown): undefined {
    const failure = failureOf(error)
    if (this.#options.mode === 'copy')
      throw failure.with({ message: `cannot copy the schemas of "${side.topic}": ${failure.message}` })
    // Each further attempt would hold up the records until its timeout.
    this.#isUnavailable = failure.exitCode === exit.unreachable
    const rest = this.#isUnavailable ? ' No further ids are compared.' : ''
    return this.#warn(side, `seem to have schema ids, which cannot be compared: ${messageOf(error)}${rest}`)
  }

  #warn(side: Side, text: string): undefined {
    if (!side.hasWarned) this.#options.warn(`the ${side.part}s of "${side.topic}" ${text}`)
    side.hasWarned = true
  }

  /** Returns the id that replaces `id`, if any. */
  async #examineId(side: Side, id: SchemaId): Promise<number | undefined> {
    const { mode, advice } = this.#options
    const source = await this.#options.source()
    const subject = `${side.topic}-${side.part}`
    const schema = await source.find(id, subject)
    if (schema === undefined) {
      side.unknownIds++
      if ((source.isComplete && side.part === 'key') || (await this.#inTarget(side, id)) === undefined) return undefined
      return this.#warn(
        side,
        `seem to have the schema id ${id}, whose original schema is unknown. Check that the target's schema ${id} is the right one.`,
      )
    }
    const isOwn = plainSubject(schema.subject) === subject
    // A binary key, such as a 64-bit integer, can resemble the id of an unrelated schema.
    const isDoubtful = side.part === 'key' && typeof id === 'number' && !isOwn
    if (mode === 'copy' && !isDoubtful) return this.#copy(side, source, schema, id)
    // The sampled records may not include every version.
    const versions = isOwn && typeof id === 'number' && side.ids.size === 0 ? source.versionsOf(schema.subject) : []
    for (const version of new Set([schema, ...versions])) {
      const named = version === schema ? id : version.id
      const stored = await this.#inTarget(side, named)
      if (stored !== undefined && (await isSame(source.sourceOf(version), stored))) continue
      const problem =
        stored === undefined
          ? 'the target does not have'
          : 'is another schema in the target, so consumers will misread them'
      const remedy = isDoubtful ? `Their ids are translated only if they belong to subject "${subject}".` : advice
      return this.#warn(
        side,
        `${isDoubtful ? 'seem to ' : ''}use schema ${named} ("${version.subject}"), which ${problem}. ${remedy}`,
      )
    }
    return undefined
  }

  async #inTarget({ topic, part }: Side, id: SchemaId): Promise<SchemaSource | undefined> {
    const { target, rename, mode } = this.#options
    if (mode === 'compare' && !(await mayHaveSchemas(target))) return undefined
    const subject = `${rename(topic)}-${part}`
    const json = await unlessNotFound(this.#registry.byId(id, subject))
    return json && this.#registry.resolve(json, subject)
  }

  async #copy(side: Side, source: CarriedSchemas, schema: CarriedSchema, id: SchemaId): Promise<number | undefined> {
    const { topic, part } = side
    const original = source.sourceOf(schema)
    const context = schema.subject.slice(0, -plainSubject(schema.subject).length)
    const isOwn = schema.subject === `${context}${topic}-${part}`
    const subject = isOwn ? `${context}${this.#options.rename(topic)}-${part}` : schema.subject
    const copy = await this.#registerSubject(source, schema, subject)
    // A GUID stays, unless the target derives another one from the same schema.
    for (const candidate of typeof id === 'string' ? [id, copy.id] : [copy.id]) {
      const stored = await this.#inTarget(side, candidate)
      if (stored === undefined || !(await isSame(original, stored))) continue
      if (candidate === id) return undefined
      if (part === 'key' && typeof id === 'number')
        this.#warn(
          side,
          'get other schema ids and keep their partitions, but producers may choose other partitions for the new bytes.',
        )
      return copy.id
    }
    throw new Failure(exit.conflict, `id ${copy.id} of subject "${subject}" is ambiguous in the target.`)
  }

  /** Registers a subject's versions in order, so that the same one is the latest. Returns the copy of `wanted`. */
  async #registerSubject(source: CarriedSchemas, wanted: CarriedSchema, subject: string): Promise<VersionJson> {
    for (const version of source.versionsOf(wanted.subject))
      if (version.deleted !== true || version === wanted) await this.#register(source, version, subject)
    return this.#register(source, wanted, subject)
  }

  async #register(source: CarriedSchemas, carried: CarriedSchema, subject: string): Promise<VersionJson> {
    const key = JSON.stringify([carried.subject, carried.version, subject])
    const known = this.#registered.get(key)
    if (known !== undefined) return known
    // This throws for missing or cyclic references.
    source.sourceOf(carried)
    const references = []
    for (const reference of carried.references ?? []) {
      const imported = source.referenced(reference, carried) as CarriedSchema
      references.push({ ...reference, version: (await this.#register(source, imported, imported.subject)).version })
    }
    const { schema, schemaType = 'AVRO', metadata, ruleSet } = carried
    const json = { schema, schemaType, references, metadata, ruleSet }
    await this.#registry.register(subject, json).catch((error: unknown) => {
      if (!(error instanceof RegistryResponseError && error.status === 409)) throw error
      throw failureOf(error).with({
        advice: `Rename the topic, or run "samsa schema set ${subject} --compatibility none" in the target.`,
      })
    })
    const copy = await this.#registry.lookUp(subject, json)
    if (copy === undefined) throw new Failure(exit.failed, `the target has not stored the schema in "${subject}".`)
    this.#registered.set(key, copy)
    return copy
  }
}

/** Whether two schemas are equal apart from their formatting, in which registries differ. */
async function isSame(a: SchemaSource, b: SchemaSource): Promise<boolean> {
  if (a.type !== b.type) return false
  for (const { name, schema } of a.imports) {
    const other = b.imports.find((one) => one.name === name)
    if (other === undefined || !(await isSame(schema, other.schema))) return false
  }
  return a.text === b.text || (await parseSource(a)).print('canonical') === (await parseSource(b)).print('canonical')
}
