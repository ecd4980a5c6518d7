/** Programs on top of Kafka's Java client, each of which copies the topic `orders` to `invoices` exactly once. */
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { freePort } from '../../../../lib/tools/local-cluster/port-search.ts'
import { kafkaArtifacts } from '../../../bench/apache-kafka.ts'

interface Launch {
  /** The arguments of `java`, after the class path. */
  readonly args: readonly string[]
  /** Submits the job, and returns false if the program is not ready for that yet. */
  readonly submit?: () => Promise<boolean>
}

export interface Engine {
  readonly name: string
  readonly artifacts: readonly string[]
  prepare(bootstrap: string, folder: string): Promise<Launch>
  /** Reads the committed results, if they are not in a topic. */
  readonly readResults?: (folder: string) => Promise<readonly string[]>
}

const source = (name: string): string => resolve('test/compat/clients/engines', name)

async function recipe(language: string, bootstrap: string): Promise<string> {
  const page = await readFile('docs/develop/flink-and-spark.md', 'utf8')
  return page.split(`\`\`\`${language}\n`)[1].split('```')[0].replaceAll('127.0.0.1:9092', bootstrap)
}

const flinkModules = [
  'clients',
  'connector-base',
  'json',
  'table-api-java-bridge',
  'table-planner-loader',
  'table-runtime',
]

const flink: Engine = {
  name: 'flink',
  artifacts: [
    ...flinkModules.map((module) => `org.apache.flink:flink-${module}:2.2.1`),
    'org.apache.flink:flink-sql-connector-kafka:5.0.0-2.2',
  ],
  prepare: async (bootstrap) => ({ args: [source('RunSql.java'), await recipe('sql', bootstrap)] }),
}

const spark: Engine = {
  name: 'spark',
  artifacts: ['sql', 'sql-kafka-0-10'].map((module) => `org.apache.spark:spark-${module}_2.13:4.3.0`),
  async prepare(bootstrap, folder) {
    await writeFile(join(folder, 'Archive.java'), await recipe('java', bootstrap))
    const opened = ['sun.nio.ch', 'java.nio'].map((name) => `--add-opens=java.base/${name}=ALL-UNNAMED`)
    return { args: [...opened, '-Dspark.ui.enabled=false', '-Dspark.driver.host=127.0.0.1', 'Archive.java'] }
  },
  async readResults(folder) {
    // Only the files that the sink's log lists are committed.
    const log = join(folder, 'invoices/_spark_metadata')
    const batches = (await readdir(log).catch(() => [])).filter((name) => /^\d/.test(name))
    const readAll = async (paths) => (await Promise.all(paths.map((path) => readFile(path, 'utf8')))).join('\n')
    const files = new Set((await readAll(batches.map((name) => join(log, name)))).match(/file:[^"]+/g))
    return (await readAll([...files].map((url) => new URL(url)))).split('\n').filter(Boolean)
  },
}

const connect: Engine = {
  name: 'kafka-connect',
  artifacts: kafkaArtifacts(['connect-runtime', 'connect-mirror', 'connect-transforms'], '4.3.1'),
  async prepare(bootstrap, folder) {
    const url = `http://127.0.0.1:${await freePort()}`
    const worker = [
      `bootstrap.servers=${bootstrap}`,
      `listeners=${url}`,
      'group.id=connect',
      'plugin.discovery=service_load',
      'exactly.once.source.support=enabled',
      ...['key', 'value'].map((part) => `${part}.converter=org.apache.kafka.connect.converters.ByteArrayConverter`),
      ...['config', 'offset', 'status'].map((kind) => `${kind}.storage.topic=connect-${kind}`),
    ]
    await writeFile(join(folder, 'worker.properties'), worker.join('\n'))
    const body = JSON.stringify({
      'connector.class': 'org.apache.kafka.connect.mirror.MirrorSourceConnector',
      'source.cluster.alias': 'shop',
      'source.cluster.bootstrap.servers': bootstrap,
      'target.cluster.bootstrap.servers': bootstrap,
      topics: 'orders',
      transforms: 'rename',
      'transforms.rename.type': 'org.apache.kafka.connect.transforms.RegexRouter',
      'transforms.rename.regex': '.*',
      'transforms.rename.replacement': 'invoices',
    })
    const request = { method: 'PUT', headers: { 'content-type': 'application/json' }, body }
    return {
      args: ['org.apache.kafka.connect.cli.ConnectDistributed', 'worker.properties'],
      submit: () =>
        fetch(`${url}/connectors/billing/config`, request).then(
          ({ ok }) => ok,
          () => false,
        ),
    }
  },
}

const spring: Engine = {
  name: 'spring-kafka',
  artifacts: ['org.springframework.kafka:spring-kafka:4.2.0'],
  prepare: async (bootstrap) => ({ args: [source('SpringRelay.java'), bootstrap] }),
}

export const engines: readonly Engine[] = [flink, spark, connect, spring]
