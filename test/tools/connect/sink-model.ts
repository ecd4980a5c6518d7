/**
 * Applies random changes to a model of a table with unique columns. The SQL sink receives them as records in various
 * formats across several partitions. Its table must end up equal to the model, and only invalid records may be
 * rejected.
 */
import { systemClock } from '../../../lib/common/system-deps.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { parseAddress } from '../../../lib/tools/connect/connectors/sql/address.ts'
import { type Database, openDatabase } from '../../../lib/tools/connect/connectors/sql/database.ts'
import { sqlSink } from '../../../lib/tools/connect/connectors/sql-sink.ts'
import { settingValues } from '../../../lib/tools/connect/settings.ts'
import { type Data, type Field, OrderError, type Schema, type SinkRecord } from '../../../lib/tools/connect/types.ts'
import { range } from '../../support/range.ts'
import { type Seeded, seeded } from '../../support/seed.ts'

interface Row {
  seat: string
  code: number | null
  note: string | null
  /** A timestamp in microseconds. */
  at: number
  day: number
  raw: string
  amount: string
  extra: string
}

/** Distinct keys that many collations treat as equal. */
const keys = ['a', 'A', 'ä', 'a ', 'b', 'B', 'c', 'd', 'e', '🚀', '🎉', 'ß', 'ss']
const placeholder = '__debezium_unavailable_value'
const partitions = 3

/** The column types for each database, and the expressions that read the values back. */
const dialects = {
  postgresql: {
    types: {
      id: ['text', 'varchar(20)'],
      seat: ['text unique not null', 'varchar(40) unique not null'],
      code: ['int unique', 'bigint unique', 'smallint unique'],
      note: ['text', 'varchar(40)'],
      at: ['timestamp', 'timestamptz'],
      day: ['date'],
      raw: ['bytea'],
      amount: ['numeric', 'numeric(30,8)'],
      extra: ['jsonb', 'json', 'text'],
    },
    at: '(extract(epoch from at) * 1000000)::bigint::text',
    day: "(day - date '1970-01-01')::text",
    raw: "encode(raw, 'hex')",
    amount: 'amount::text',
    extra: 'extra::text',
  },
  mysql: {
    types: {
      id: ['varchar(20) character set utf8mb4 collate BINARY'],
      seat: ['varchar(40) unique not null', 'char(40) unique not null'],
      code: ['int unique', 'bigint unique', 'smallint unique'],
      note: ['longtext character set utf8mb4', 'varchar(40) character set utf8mb4'],
      at: ['datetime(6)'],
      day: ['date'],
      raw: ['longblob', 'varbinary(200)'],
      amount: ['decimal(65,30)', 'decimal(30,8)'],
      extra: ['json', 'text character set utf8mb4'],
    },
    at: "cast(timestampdiff(microsecond, '1970-01-01', at) as char)",
    day: "cast(datediff(day, '1970-01-01') as char)",
    raw: 'lower(hex(raw))',
    amount: 'cast(amount as char)',
    extra: 'cast(extra as char)',
  },
} as const

/** Runs one history, and returns a description of the mismatch, if any. The table is named after the seed. */
export async function findMismatch(seed: number, url: string): Promise<string | undefined> {
  const database = await openDatabase(parseAddress(url))
  try {
    return await new Run(seeded(seed), url, database).run()
  } finally {
    await database.close()
  }
}

class Run {
  readonly #random: Seeded
  readonly #url: string
  readonly #database: Database
  readonly #table: string
  readonly #rows = new Map<string, Row>()
  readonly #records: SinkRecord[][] = Array.from({ length: partitions }, () => [])
  readonly #bad = new Set<SinkRecord>()
  #next = 0
  /** Whether the test creates the table. Otherwise the sink creates it from the records' schemas. */
  #isHandMade = true
  /**
   * From this offset on, only the last record of each key is delivered, so rows swap values without an intermediate
   * step.
   */
  #compactedFrom = Infinity
  /** The timestamps to choose from. */
  readonly #times: readonly number[]

  constructor(random: Seeded, url: string, database: Database) {
    this.#random = random
    this.#url = url
    this.#database = database
    this.#table = `model_${random.seed}`
    const near = [1_700_000_000_123_456, 1_700_000_000_123_000, 1_800_000_000_000_000]
    this.#times = [0, 253_402_214_400_000_000, ...(random.below(4) === 0 ? [] : near)]
  }

  async run(): Promise<string | undefined> {
    const { below, pick } = this.#random
    const isHandMade = (this.#isHandMade = below(4) > 0)
    const { types, ...columns } = dialects[this.#database.kind as keyof typeof dialects]
    await this.#database.run(`drop table if exists ${this.#table}`)
    if (isHandMade) {
      const definitions = Object.entries<readonly string[]>(types).map(([name, all]) => `${name} ${pick(all)}`)
      const sql = definitions.join().replace('BINARY', this.#database.binaryCollation ?? '')
      await this.#database.run(`create table ${this.#table} (${sql}, primary key (id))`)
    }
    for (let step = 0; step < 60; step++) this.#step()
    if (below(3) === 0) {
      this.#compactedFrom = this.#next
      for (let step = 0; step < 5; step++) this.#step()
    }
    const rejected = await this.#deliver()
    const wrong = [...new Set([...rejected].filter((candidate) => !this.#bad.has(candidate)))]
    if (wrong.length > 0)
      return `wrongly rejected: ${JSON.stringify(
        wrong.map(({ key, value }) => [key.data, value.data]),
        plain,
      )}`
    if (rejected.size < this.#bad.size) return `${this.#bad.size - rejected.size} invalid records were written`
    const { rows } = await this.#database.run(
      `select id, seat, code, note, ${Object.entries(columns)
        .map(([name, sql]) => `${sql} as ${name}`)
        .join()} from ${this.#table}`,
    )
    const actual = rows.map((row) => lineOf(String(row['id']), row as unknown as Row)).sort()
    const expected = Array.from(this.#rows, ([id, row]) => lineOf(id, row)).sort()
    const mismatch = range(Math.max(actual.length, expected.length)).find((index) => actual[index] !== expected[index])
    if (mismatch !== undefined) return `expected ${expected[mismatch]}\n   found ${actual[mismatch]}`
    await this.#database.run(`drop table ${this.#table}`)
    return undefined
  }

  #step(): void {
    const { below, pick } = this.#random
    const [one, other] = [pick(keys), pick(keys)]
    const [row, second] = [this.#rows.get(one), this.#rows.get(other)]
    const kind = below(10)
    if (kind === 0 && row !== undefined) this.#remove(one)
    else if (kind < 4 && row !== undefined && second !== undefined && row !== second) {
      // Two rows swap their seats through a temporary value.
      const { seat } = row
      this.#put(one, { ...row, seat: `free ${this.#next}` })
      this.#put(other, { ...second, seat })
      this.#put(one, { ...row, seat: second.seat })
    } else if (kind === 4 && row !== undefined && second === undefined) {
      this.#remove(one)
      this.#put(other, { ...this.#row(), seat: row.seat, code: row.code })
    } else if (kind === 5 && row !== undefined)
      this.#put(one, { ...row, note: `note ${this.#next}` }, this.#compactedFrom === Infinity)
    else if (kind === 6 && this.#isHandMade) this.#sendBad()
    else this.#put(one, this.#row())
  }

  #row(): Row {
    const { below, pick, bytes } = this.#random
    const code = below(2) === 0 ? null : 1000 + below(30_000)
    const isFree = [...this.#rows.values()].every((existing) => existing.code !== code)
    return {
      seat: `seat ${this.#next}`,
      code: isFree ? code : null,
      note: pick([null, 'plain', '🚀 to the moon', 'it\'s; \\ "quoted"', '']),
      at: pick(this.#times),
      day: pick([19_675, 0, -3000, 2_932_896]),
      raw: bytes(below(40)).toString('hex'),
      amount: pick(['0', '12.5', '-0.00000001', '123456789012345678.25', '0.1']),
      extra: JSON.stringify(pick([{ a: 1 }, [1, 'two'], { text: 'ü "x"', none: null }])),
    }
  }

  #put(id: string, row: Row, leavesBytes = false): void {
    this.#rows.set(id, row)
    const isPlain = this.#isHandMade && this.#random.below(2) === 0
    const { pick } = this.#random
    const raw = Buffer.from(leavesBytes ? placeholder : row.raw, leavesBytes ? 'utf8' : 'hex')
    const decimal = {
      type: 'bytes',
      name: 'org.apache.kafka.connect.data.Decimal',
      parameters: { scale: '8' },
    } as const
    const iso = new Date(Math.floor(row.at / 1000))
      .toISOString()
      .replace(/\d{3}Z$/, `${String(row.at % 1_000_000).padStart(6, '0')}Z`)
    const day = new Date(row.day * 86_400_000)
    const value: Record<string, readonly [Data, Schema?]> = {
      seat: [row.seat, { type: 'string' }],
      code: [row.code, { type: 'int32', optional: true }],
      note: [row.note, { type: 'string', optional: true }],
      at: isPlain
        ? [row.at > 1e15 && row.at % 1000 === 0 ? pick([iso, row.at / 1000]) : iso]
        : [row.at, { type: 'int64', name: 'io.debezium.time.MicroTimestamp' }],
      day: isPlain
        ? [pick([row.day, day.toISOString().slice(0, 10), day.toISOString()])]
        : pick<readonly [Data, Schema]>([
            [row.day, { type: 'int32', name: 'io.debezium.time.Date' }],
            [day, { type: 'int32', name: 'org.apache.kafka.connect.data.Date' }],
          ]),
      raw: isPlain ? [raw.toString('base64')] : [raw, { type: 'bytes' }],
      amount: [row.amount, decimal],
      extra: isPlain ? [JSON.parse(row.extra) as Data] : [row.extra, { type: 'string', name: 'io.debezium.data.Json' }],
    }
    this.#send(id, value, isPlain)
  }

  #remove(id: string): void {
    this.#rows.delete(id)
    this.#send(id, undefined, true)
  }

  /** Sends an invalid record with a unique key. */
  #sendBad(): void {
    const whole = {
      seat: [`bad ${this.#next}`],
      at: [0],
      day: [0],
      raw: [''],
      amount: ['1'],
      extra: [{}],
      note: ['x'],
    } as const
    const wrong = this.#random.pick<Record<string, readonly [Data]>>([
      { code: [1.5] },
      { code: ['many'] },
      { code: [2 ** 70] },
      { seat: [null] },
      { seat: ['x'.repeat(3_000_000)] },
      { day: ['2026-02-30'] },
      { other: ['a column that is not there'] },
    ])
    // Skip the overlong value, because some column types accept it.
    if ('seat' in wrong && wrong['seat']?.[0] !== null) return
    this.#bad.add(this.#send(`bad ${this.#next}`, { ...whole, ...wrong }, true))
  }

  #send(id: string, fields: Record<string, readonly [Data, Schema?]> | undefined, isPlain: boolean): SinkRecord {
    const partition = [...id].reduce((sum, letter) => sum + (letter.codePointAt(0) ?? 0), 0) % partitions
    const data = fields && Object.fromEntries(Object.entries(fields).map(([name, [each]]) => [name, each]))
    const own = Object.entries(fields ?? {}).map(([field, [, schema]]): Field => ({ field, type: 'string', ...schema }))
    const schema: Schema | undefined = isPlain ? undefined : { type: 'struct', fields: own }
    const record = {
      ...{ topic: this.#table, partition, offset: this.#next++, timestamp: 0 },
      ...{ key: { data: id }, value: { data: data ?? null, schema } },
    }
    this.#records[partition]?.push(record)
    return record
  }

  /** Delivers records like a task: records that violate a constraint are retried with the next batch. */
  async #deliver(): Promise<ReadonlySet<SinkRecord>> {
    for (const [partition, all] of this.#records.entries())
      this.#records[partition] = all.filter(
        ({ key, offset }, own) =>
          offset < this.#compactedFrom || !all.some((other, later) => later > own && other.key.data === key.data),
      )
    const rejected = new Set<SinkRecord>()
    let batch: SinkRecord[] = []
    const texts = new Map(
      Object.entries({
        ...{ 'connection.url': this.#url, 'insert.mode': 'upsert', 'pk.mode': 'record_key', 'pk.fields': 'id' },
        ...{ 'delete.enabled': 'true', 'auto.create': 'true', 'offsets.table': '', topics: this.#table },
        'time.units': 'milliseconds',
      }),
    )
    const reject = (record: SinkRecord): Promise<void> => {
      rejected.add(record)
      batch = batch.filter((candidate) => candidate !== record)
      return Promise.resolve()
    }
    const sink = await sqlSink.open({
      ...{ name: 'model', task: 0, texts, logger: silentLogger, clock: systemClock },
      config: settingValues(sqlSink.settings, texts),
      ...{ report: () => undefined, warn: () => undefined, done: () => undefined, reject },
    })
    try {
      for (;;) {
        const waiting = this.#records.filter((records) => records.length > 0)
        if (waiting.length === 0 && batch.length === 0) return rejected
        const chunk = waiting.length === 0 ? [] : this.#random.pick(waiting).splice(0, 1 + this.#random.below(30))
        batch.push(...chunk)
        try {
          await sink.write(batch, [])
          batch = []
        } catch (error) {
          if (!(error instanceof OrderError)) throw error
          if (waiting.length === 0) for (const record of error.reasons.keys()) await reject(record)
        }
      }
    } finally {
      await sink.close?.()
    }
  }
}

function lineOf(id: string, { seat, code, note, at, day, raw, amount, extra }: Row): string {
  const digits = amount.includes('.') ? amount.replace(/\.?0+$/, '') : amount
  const json: unknown = typeof extra === 'string' ? JSON.parse(extra) : extra
  const sorted = JSON.stringify(json, (_, value: unknown) =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).sort())
      : value,
  )
  return JSON.stringify([
    id,
    seat,
    code === null ? null : Number(code),
    note,
    Number(at),
    Number(day),
    raw,
    digits,
    sorted,
  ])
}

const plain = (_: string, value: unknown): unknown => (typeof value === 'bigint' ? String(value) : value)
