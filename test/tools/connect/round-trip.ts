/**
 * Replicates random tables from one database to another with the PostgreSQL source and the SQL sink. The records pass
 * through JsonConverter and simulated partitions, but no cluster is involved.
 */
import { spawn } from 'node:child_process'
import { sqlSink } from '../../../lib/tools/connect/connectors/sql-sink.ts'
import { makeConverter } from '../../../lib/tools/connect/converters.ts'
import { RetryError, type SinkRecord, type SourceRecord } from '../../../lib/tools/connect/types.ts'
import { type Seeded, seeded } from '../../support/seed.ts'
import type { DatabaseServer } from './databases.ts'
import { openSink } from './open-sink.ts'
import { setup } from './postgres-types.ts'
import { randomStatement, randomTable } from './random-tables.ts'
import { payload, SourceTask } from './source-tasks.ts'

/** The parameters of one run, which uses a new pair of databases. */
export interface RoundTrip {
  readonly seed: number
  readonly tables: number
  /** The number of statements per table. */
  readonly statements: number
  /** The number of server crashes. With crashes, the source task is also restarted several times. */
  readonly crashes: number
}

/** The result of a run. `differing` has one line per table that differs from its copy. */
export interface Outcome {
  readonly differing: readonly string[]
  readonly rows: number
  readonly records: number
}

/** Runs one round trip, and drops its databases afterwards. */
export async function roundTrip(
  server: DatabaseServer,
  { seed, tables, statements, crashes }: RoundTrip,
): Promise<Outcome> {
  const random = seeded(seed)
  const [from, to] = [`source_${seed}`, `copy_${seed}`]
  await run(server, 'postgres', [`create database ${from}`, `create database ${to}`])
  const generated = Array.from({ length: tables }, (_, index) => randomTable(random, index))
  await run(server, from, [
    ...setup,
    'create schema parts',
    ...generated.flatMap(({ create }) => create),
    'create table done (id int primary key)',
  ])
  await run(server, to, [
    ...setup,
    ...generated.map(({ createCopy }) => createCopy),
    'create table done (id int primary key)',
  ])
  const change = (count: number, hasAll: boolean) =>
    run(
      server,
      from,
      generated.flatMap((table) => Array.from({ length: count }, () => randomStatement(random, table, hasAll))),
      true,
    )
  await change(Math.ceil(statements / 10), false)

  const config = {
    'database.dbname': from,
    'schema.include.list': 'public',
    'slot.name': from,
    'message.key.columns': generated
      .map(({ name, key }) => `public.${name}:${key.join()}`)
      .filter((_, index) => generated[index]?.identity === 'full without a primary key')
      .join(';'),
  }
  let task = new SourceTask(server)
  const records: SourceRecord[] = []
  const replace = async (): Promise<void> => {
    await task.stop()
    records.push(...task.records)
    task = new SourceTask(server).resume(task)
    await task.start(config)
  }
  await task.start(config)
  const rounds = 4 * (crashes + 1)
  for (let round = 0; round < rounds; round++) {
    if (round === rounds / 2)
      await run(
        server,
        from,
        generated.map(({ addColumn }) => addColumn),
      )
    await change(Math.ceil((0.9 * statements) / rounds), round >= rounds / 2)
    if (crashes > 0 && round % 4 === 1) await server.crash()
    if (crashes === 0) continue
    // Wait for a record, or on a busy machine every task would be restarted before it had done anything.
    if (round % 2 === 0) await task.until('a record', () => task.records.length > 0, 10_000).catch(() => undefined)
    await replace()
  }
  // The first marker row may come from the snapshot, ahead of other changes. The second is certain to come last.
  for (const [index, ops] of ['rc', 'c'].entries()) {
    await run(server, from, [`insert into done values (${index})`])
    const isDone = (record: SourceRecord): boolean => {
      const event = payload(record)
      const row = event?.['after'] as { readonly id?: number } | null | undefined
      return record.topic === 'shop.public.done' && row?.id === index && ops.includes(event?.['op'] as string)
    }
    await task.until('the last record', () => task.records.some(isDone), 120_000)
    await task.snapshotsEnded()
  }
  await task.stop()
  records.push(...task.records)
  await write(server, to, records, random)

  const rows = generated.map(({ name, columns }) => {
    const row = `row(${columns.map((column) => `"${column.name.replaceAll('"', '""')}"`).join()})::text`
    return `select '${name} ' || left(r, 300) || ' ' || md5(r) from (select ${row} r from ${name}) x`
  })
  const read = async (database: string) => new Set((await run(server, database, rows)).trim().split('\n'))
  const [expected, actual] = await Promise.all([read(from), read(to)])
  const differing = generated.flatMap(({ name, columns, identity }) => {
    const missing = [...expected].find((line) => line.startsWith(`${name} `) && !actual.has(line))
    const extra = [...actual].find((line) => line.startsWith(`${name} `) && !expected.has(line))
    const types = columns.map((column) => column.type).join()
    return missing === extra ? [] : `seed ${seed}, ${name} (${identity}; ${types}): ${missing} became ${extra}`
  })
  await run(server, from, [`select pg_drop_replication_slot('${from}')`])
  await run(server, 'postgres', [`drop database ${from} with (force)`, `drop database ${to} with (force)`])
  return { differing, rows: expected.size, records: records.length }
}

/** Writes records to the sink as a consumer would, taking a few from each partition in turn. */
async function write(
  server: DatabaseServer,
  database: string,
  records: readonly SourceRecord[],
  random: Seeded,
): Promise<void> {
  const config = {
    'connection.url': server.url.replace('/postgres?', `/${database}?`),
    'insert.mode': 'upsert',
    'pk.mode': 'record_key',
    'delete.enabled': 'true',
    'offsets.table': '',
  }
  const sink = await openSink(sqlSink, config, {
    reject: ({ topic, offset, key }, reason) =>
      Promise.reject(new Error(`${topic}/${offset} ${JSON.stringify(key.data)}: ${reason.message}`)),
  })
  const converter = makeConverter('json', new Map([['json', 'JsonConverter']]))
  const partitions: SinkRecord[][] = Array.from({ length: 1 + random.below(4) }, () => [])
  for (const { topic, key, value } of records) {
    const bytes = converter.encode(key)
    const partition =
      (bytes ?? Buffer.alloc(0)).reduce((sum, byte) => (sum * 31 + byte) % 1_000_003, 7) % partitions.length
    const list = partitions[partition] ?? []
    list.push({
      topic,
      partition,
      offset: list.length,
      timestamp: 0,
      key: converter.decode(bytes),
      value: converter.decode(converter.encode(value)),
    })
  }
  while (partitions.some((list) => list.length > 0)) {
    const batch = partitions.flatMap((list) => list.splice(0, random.below(500)))
    for (let isDone = false; !isDone;)
      isDone = await sink.write(batch, []).then(
        () => true,
        (error: unknown) => {
          if (error instanceof RetryError) return false
          throw error
        },
      )
  }
  await sink.close?.()
}

/** Runs statements with `psql` and returns its output. Statements may fail only if `isLax` is set. */
function run(server: DatabaseServer, database: string, statements: readonly string[], isLax = false): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn('psql', [
      '-XqAt',
      '-v',
      `ON_ERROR_STOP=${isLax ? 0 : 1}`,
      server.url.replace('jdbc:', '').replace('/postgres?', `/${database}?`),
    ])
    const output: Buffer[] = []
    const errors: Buffer[] = []
    child.stdout.on('data', (chunk: Buffer) => output.push(chunk))
    child.stderr.on('data', (chunk: Buffer) => errors.push(chunk))
    child.on('error', reject)
    // If psql exits early, its own error message is more useful than EPIPE.
    child.stdin.on('error', () => undefined)
    child.on('close', (code) =>
      code === 0 || isLax
        ? resolve(Buffer.concat(output).toString())
        : reject(new Error(Buffer.concat(errors).toString().slice(0, 500))),
    )
    child.stdin.end(statements.map((statement) => `${statement};\n`).join(''))
  })
}
