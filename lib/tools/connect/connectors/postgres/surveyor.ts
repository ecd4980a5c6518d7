/** Keeps the ledger and the publications up to date with the catalog. */
import { awaitVisible } from './missing-values.ts'
import type { Relation } from './pgoutput.ts'
import type { PgClient } from '../pg.ts'
import { classifyError, isDisconnected } from '../sql/error-kinds.ts'
import type { Capture } from './capture.ts'
import { beginSnapshot, dotted, hasDeferrableKey, quoted, readChecksum, readLogEnd, readTables } from './catalog.ts'
import { topicOf } from './events.ts'
import type { Ledger } from './ledger.ts'
import type { Offset } from './offsets.ts'
import { planPublications } from './publications.ts'
import { isSameDefinition, reconcile, type Survey } from './reconcile.ts'
import type { Context } from './recorder.ts'
import type { CaptureStatus } from './status.ts'

/** The state of a capture task that outlives its connections. */
export interface CaptureTask {
  readonly context: Context
  readonly capture: Capture
  readonly ledger: Ledger
  readonly status: CaptureStatus
}

/** Reads the tables and plans their publications, and updates the warnings about both. */
export async function readSurvey(client: PgClient, { context, capture, status }: CaptureTask): Promise<Survey> {
  const { config } = context
  await client.query({ text: beginSnapshot })
  const tables = await readTables(client)
  const captured = tables.filter((table) => !table.isPartitioned && capture.nameOf(table) !== undefined)
  const plan = await planPublications(client, config, tables, captured)
  await client.query({ text: 'commit' })
  const warnings = [
    ...capture.unmatchedIncludes(tables),
    ...capture.excludedPartitions(tables),
    ...plan.warnings.values(),
  ]
  const topics = new Map<string, string>()
  for (const table of captured) {
    if (plan.statements.length === 0 && plan.coverageOf(table) === 'none')
      warnings.push(`changes of ${quoted(table)} are not in the publication ${config['publication.name']}`)
    const name = capture.nameOf(table) ?? table
    if (hasDeferrableKey(table) && capture.keysOf(name) === undefined)
      warnings.push(
        `the key of ${quoted(table)} is deferrable, so copies lose rows that take each other's keys: set message.key.columns to columns that never change`,
      )
    const topic = topicOf(config['topic.prefix'], name)
    const other = topics.get(topic) ?? dotted(name)
    if (other !== dotted(name)) warnings.push(`${other} and ${dotted(name)} share the topic ${topic}`)
    topics.set(topic, other)
  }
  status.setCatalogWarnings(warnings)
  return { tables, plan, end: await readLogEnd(client) }
}

/** The latest survey of one connection. */
export class Surveyor {
  readonly #client: PgClient
  readonly #task: CaptureTask
  #checksum: string | undefined
  survey: Survey
  /** Tables with a higher OID than `afterId` were first seen at the LSN `at`. */
  firstSeen = { afterId: Infinity, at: 0 }

  constructor(client: PgClient, task: CaptureTask, survey: Survey) {
    this.#client = client
    this.#task = task
    this.survey = survey
  }

  /** Updates the ledger from the current survey. */
  apply(offset: Offset | undefined): void {
    const { ledger, capture } = this.#task
    const afterId = ledger.survey?.newestId ?? Infinity
    reconcile(ledger, capture, this.survey, offset)
    if ((ledger.survey?.newestId ?? 0) > afterId) this.firstSeen = { afterId, at: this.survey.end }
  }

  /** Makes and applies a new survey if the catalog has changed. */
  async refresh(offset: Offset | undefined): Promise<void> {
    const checksum = await readChecksum(this.#client)
    if (checksum === this.#checksum) return
    this.#checksum = checksum
    this.survey = await readSurvey(this.#client, this.#task)
    this.apply(offset)
  }

  /** Refreshes the survey unless it already agrees with a table description from the stream. */
  async include(relation: Relation, transaction: number, offset: Offset): Promise<void> {
    const { ledger, context } = this.#task
    const table = ledger.tables.get(relation.id) ?? this.survey.tables.find(({ id }) => id === relation.id)
    const names = new Set(table?.columns.map(({ name }) => name))
    const isSame =
      table !== undefined && quoted(table) === quoted(relation) && relation.columns.every(({ name }) => names.has(name))
    // A description shows neither a new parent nor, with replica identity FULL, a new key.
    if (isSame && !relation.isFull && table.ancestors.length === 0) return
    await awaitVisible(this.#client, transaction, context.clock)
    const [current] = await readTables(this.#client, relation.id)
    if (current === undefined || table === undefined || !isSameDefinition(current, table)) await this.refresh(offset)
  }

  /** Changes the publications. Commit the ledger first, as only it then shows which tables were unpublished. */
  async publish(): Promise<void> {
    const { status } = this.#task
    for (const text of this.survey.plan.statements)
      try {
        await this.#client.query({ text })
        status.withdraw(text)
      } catch (error) {
        const kind = classifyError(error)
        if (isDisconnected(error) || (kind !== 'pause' && kind !== 'table')) throw error
        // A table that has just been renamed or dropped is handled by the next survey.
        if (kind === 'pause') status.warn(text, `cannot ${text}: ${(error as Error).message}`)
      }
  }
}
