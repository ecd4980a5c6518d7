/** A cluster and a folder in which tests run commands, SQL files and connectors as a user does. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { Admin } from '../../../lib/client/api/admin.ts'
import { Producer } from '../../../lib/client/api/producer.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { type Child, runChild, startChild } from '../../support/children.ts'
import { program, removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { startWorkerOf } from '../connect/workers.ts'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { readRanges, wholeRanges } from '../../../lib/client/consumer/ranges.ts'
import { storedRanges } from '../../../lib/tools/cli/sql/sql-outputs.ts'
import { outputRows } from './output-rows.ts'

const limitMs = Number(process.env['PATIENCE_MS'] ?? 400_000)

/** Returns the result of `read` once it equals `expected`, or the last result when the time limit ends. */
export async function settled<T>(read: () => Promise<T> | T, expected: T): Promise<T> {
  for (const end = Date.now() + limitMs; ; await sleep(300)) {
    const actual = await read()
    if (isDeepStrictEqual(actual, expected) || Date.now() > end) return actual
  }
}

/** Starts a workbench. The caller must close it. */
export async function openWorkbench() {
  const [cluster, folder] = await Promise.all([
    createCluster({ set: { 'auto.create.topics.enable': 'true' } }),
    temporaryFolder(),
  ])
  const client = { bootstrapServers: cluster.bootstrap }
  const [admin, producer] = [new Admin(client), new Producer(client)]
  const children: Child[] = []
  let build = program
  const argsOf = (args: readonly string[]) => [
    build,
    ...args,
    ...(args.includes('--url') ? [] : ['--bootstrap', cluster.bootstrap]),
  ]
  const attempt = (...args: string[]) => runChild(process.execPath, argsOf(args), { cwd: folder })
  const stop = (child: Child, signal: NodeJS.Signals = 'SIGTERM') => (child.process.kill(signal), child.ended)
  const printed = (child: Child, pattern: RegExp) =>
    until(
      `the process has printed ${pattern}`,
      () => {
        const match = pattern.exec(child.stdout() + child.stderr())
        if (match === null && child.ending() !== undefined) throw new Error(child.stderr())
        return match?.[0]
      },
      limitMs,
    )
  const records = async (topic: string) => {
    const connection = openCluster(client)
    try {
      const ranges = await wholeRanges(connection, await storedRanges(connection, topic, limitMs), limitMs)
      const all = []
      for await (const chunk of readRanges(connection, ranges, false)) all.push(...chunk.records)
      return all
    } finally {
      connection.close()
    }
  }
  return {
    ...{ client, admin, producer, folder, attempt, stop, printed, records },
    /** Selects the build of the commands and workers that start from now on. */
    use: (script: string) => void (build = script),
    write: (name: string, text: string) => writeFile(join(folder, name), text),
    /** Runs a command that must succeed. */
    async samsa(...args: string[]) {
      const result = await attempt(...args)
      if (result.code !== 0) throw new Error(`samsa ${args.join(' ')}: ${result.stderr}`)
      return result
    },
    async start(...args: string[]) {
      const child = await startChild(process.execPath, argsOf(args), { cwd: folder })
      children.push(child)
      return child
    },
    async topics(partitions: number, ...names: string[]) {
      for (const name of names) await admin.createTopic(name, { partitions, configs: { 'retention.ms': '-1' } })
    },
    /** Returns the sorted JSON of a stream's records, or of a table's current rows. */
    async rows(kind: 'stream' | 'table', topic: string) {
      const all = await records(topic)
      return outputRows(
        kind,
        all.map(({ key, value }) => ({ key: String(key), value: JSON.parse(String(value)) })),
      )
    },
    async worker() {
      const worker = await startWorkerOf(build, cluster.bootstrap, [])
      children.push(worker.child)
      const add = async (name: string, config: object) => {
        const { status, json } = await worker.ask('PUT', `/connectors/${name}/config`, config)
        if (status >= 300) throw new Error(JSON.stringify(json))
      }
      const check = async () => {
        const text = JSON.stringify((await worker.ask('GET', '/connectors?expand=status')).json)
        if (text.includes('FAILED')) throw new Error(text.slice(text.indexOf('FAILED')).slice(0, 1000))
      }
      return { ...worker, add, check }
    },
    async close() {
      await Promise.all([admin.close(), producer.close(), ...children.map((child) => stop(child, 'SIGKILL'))])
      await Promise.all([cluster.stop(), removeFolder(folder)])
    },
  }
}

/** The manual's config for capturing tables. */
export function captureConfig(port: number, prefix: string, tables: string) {
  return {
    'connector.class': 'io.debezium.connector.postgresql.PostgresConnector',
    ...{ 'database.hostname': '127.0.0.1', 'database.port': String(port) },
    ...{ 'database.dbname': 'postgres', 'database.user': 'postgres' },
    ...{ 'topic.prefix': prefix, 'slot.name': prefix, 'publication.name': prefix, 'table.include.list': tables },
    transforms: 'unwrap',
    'transforms.unwrap.type': 'io.debezium.transforms.ExtractNewRecordState',
  }
}

/** The manual's config for keeping copies of topics in tables of the same names. */
export function sinkConfig(port: number, topics: readonly string[]) {
  return {
    'connector.class': 'io.confluent.connect.jdbc.JdbcSinkConnector',
    topics: topics.join(),
    ...{ 'connection.url': `jdbc:postgresql://127.0.0.1:${port}/postgres`, 'connection.user': 'postgres' },
    ...{ 'insert.mode': 'upsert', 'pk.mode': 'record_key', 'delete.enabled': 'true' },
    ...{ 'auto.create': 'true', 'auto.evolve': 'true' },
  }
}
