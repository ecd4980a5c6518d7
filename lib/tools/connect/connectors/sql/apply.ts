/**
 * Writes the changes of one transaction. When a statement fails, the batch is bisected so that only the bad records are
 * rejected. Records that violate a unique or foreign key constraint are retried after the other records.
 */
import { addTo } from '../../../../common/lists.ts'
import type { SinkRecord } from '../../types.ts'
import { statementsOf, type Step } from './batching.ts'
import type { Database, Statement } from './database.ts'
import { type ErrorKind, classifyError, foreignKeyError, lacksCharacters, lacksUpsertKey } from './error-kinds.ts'
import type { InsertMode, Table } from './table.ts'

interface Failure {
  readonly step: Step
  readonly error: Error
}

/** Savepoints must be released, because each one holds a slot in the lock table that all PostgreSQL sessions share. */
const release = 'release savepoint records'

type Reject = (record: SinkRecord, error: Error) => Promise<void>

/** Applies steps in the open transaction. Returns the records that may succeed later, each with its error. */
export async function applySteps(
  database: Database,
  steps: readonly Step[],
  mode: InsertMode,
  reject: Reject,
): Promise<ReadonlyMap<SinkRecord, Error>> {
  const writer = new StepWriter(database, mode, reject)
  await writer.apply(steps)
  return writer.finish()
}

class StepWriter {
  readonly #database: Database
  readonly #mode: InsertMode
  readonly #reject: Reject
  #waiting: Failure[] = []
  /** The errors of deferred rows, keyed by row id. */
  readonly #errors = new Map<Step['id'], Error>()
  readonly #rejected = new Set<SinkRecord>()

  constructor(database: Database, mode: InsertMode, reject: Reject) {
    this.#database = database
    this.#mode = mode
    this.#reject = reject
  }

  async apply(all: readonly Step[]): Promise<void> {
    const steps: Step[] = []
    for (const step of all) {
      // Defer later changes to a deferred row too, to preserve their order.
      const error = this.#errors.get(step.id)
      if (error !== undefined) this.#waiting.push({ step, error })
      else if (!this.#rejected.has(step.record)) steps.push(step)
    }
    const [first, second] = steps
    if (first === undefined) return
    try {
      await this.#database.runAll(statements(steps, this.#mode))
    } catch (error) {
      const fault = classifyError(error)
      if (fault === 'pause' || fault === 'table') throw error
      await this.#database.run('rollback to savepoint records')
      await this.#database.run(release)
      // A key that the column's character set cannot represent is not in the table, so there is nothing to delete.
      if (second === undefined && first.row === undefined && lacksCharacters(error)) return
      if (second === undefined) {
        const explained = explainError(error as Error, first.table)
        // Only a known data error shows that a record is bad. With any other, skipping it could lose a valid record.
        if (fault === undefined) throw lacksUpsertKey(error) ? explained : unknownError(explained, first)
        return this.#failed({ step: first, error: explained }, fault)
      }
      await this.apply(steps.slice(0, steps.length / 2))
      await this.apply(steps.slice(steps.length / 2))
    }
  }

  async finish(): Promise<ReadonlyMap<SinkRecord, Error>> {
    for (let before = Infinity; this.#waiting.length > 0 && this.#waiting.length < before;) {
      before = this.#waiting.length
      await this.apply(this.#takeWaiting().map(({ step }) => step))
    }
    if (this.#mode === 'upsert') await this.#exchange()
    return this.#blame()
  }

  /**
   * Returns the records that still fail. The transaction is then rolled back, so this can try the changes that have
   * only waited behind an earlier change of their row, and that may well be valid without it.
   */
  async #blame(): Promise<ReadonlyMap<SinkRecord, Error>> {
    const blamed = new Map<SinkRecord, Error>()
    while (this.#waiting.length > 0) {
      const rows = new Set<Step['id']>()
      const later: Step[] = []
      for (const { step, error } of this.#takeWaiting()) {
        if (rows.has(step.id)) later.push(step)
        else blamed.set(step.record, error)
        rows.add(step.id)
      }
      await this.apply(later)
    }
    return blamed
  }

  async #failed(failure: Failure, fault: ErrorKind): Promise<void> {
    const { step, error } = failure
    const maySucceedLater = fault === 'reference' || (fault === 'unique' && this.#mode !== 'insert')
    if (maySucceedLater) {
      this.#waiting.push(failure)
      this.#errors.set(step.id, error)
    } else {
      this.#rejected.add(step.record)
      await this.#reject(step.record, error)
    }
  }

  #takeWaiting(): readonly Failure[] {
    this.#errors.clear()
    return this.#waiting.splice(0)
  }

  /**
   * Handles rows that swap unique values, by clearing those values before writing the new ones. Rows that still
   * conflict are removed from the group until the remaining rows succeed together.
   */
  async #exchange(): Promise<void> {
    const outside: Failure[] = []
    for (let all = this.#takeWaiting(); all.length > 0;) {
      const names = new Map<Step['id'], string[]>()
      for (const { step } of all) for (const name of step.row?.keys() ?? []) addTo(names, step.id, name)
      await this.#database.run('savepoint exchange')
      try {
        for (const [index, { step }] of all.entries())
          await this.#database.runAll(step.table.vacate(step.key, new Set(names.get(step.id)), index))
        await this.apply(all.map(({ step }) => step))
      } catch (error) {
        if (classifyError(error) === 'pause') throw error
        this.#waiting = [...all]
      }
      const stuck = new Set(this.#takeWaiting().map(({ step }) => step))
      if (stuck.size === 0) break
      await this.#database.run('rollback to savepoint exchange')
      await this.#database.run('release savepoint exchange')
      outside.push(...all.filter(({ step }) => stuck.has(step)))
      all = all.filter(({ step }) => !stuck.has(step))
    }
    this.#waiting = outside
  }
}

function unknownError(cause: Error, { record: { topic, partition, offset }, table }: Step): Error {
  return new Error(
    `Cannot write ${topic}/${partition}/${offset} to ${table.name}: ${cause.message}\nThe database does not report invalid data, so the record is not skipped. Moving the connector's offset past it would also skip the earlier records of its batch, which were rolled back.`,
    { cause },
  )
}

/** Rewrites obscure errors so that they state the cause or the fix. */
function explainError(error: Error, { name }: Table): Error {
  if (lacksUpsertKey(error))
    return new Error(
      `Table ${name} needs a primary key or a unique index on exactly the key columns for "insert.mode=upsert", and that key must not be deferrable.`,
      { cause: error },
    )
  // Error 1242 comes from the guard subquery that `Dialect.replace` uses for MySQL and MariaDB.
  const isSubquery = (error as { readonly errno?: unknown }).errno === 1242
  if (!isSubquery && !lacksCharacters(error)) return error
  const reason = isSubquery
    ? 'another row already has this unique value, or a key that the collation treats as equal'
    : `${error.message}: alter table ${name} convert to character set utf8mb4`
  return new Error(reason, { cause: error })
}

function* statements(steps: readonly Step[], mode: InsertMode): Generator<Statement> {
  yield { sql: 'savepoint records', values: [] }
  yield* statementsOf(steps, mode)
  yield { sql: release, values: [] }
}

/** Makes the open transaction check deferred constraints with each group of statements, instead of at its commit. */
export async function withImmediateConstraints(database: Database): Promise<Database> {
  if (database.kind === 'postgresql') await database.run('set constraints all immediate')
  if (database.kind !== 'sqlite') return database
  const countViolations = async (): Promise<number> =>
    Number((await database.run('select count(*) as count from pragma_foreign_key_check')).rows[0]?.['count'])
  const existing = await countViolations()
  const runAll: Database['runAll'] = async (all) => {
    for (const statement of all) {
      if (statement.sql === release && (await countViolations()) > existing) throw foreignKeyError()
      await database.runAll([statement])
    }
  }
  return { ...database, runAll }
}
