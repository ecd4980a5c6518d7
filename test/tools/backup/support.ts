/** Clusters, locations and readers for the tests of backups. */
import { join } from 'node:path'
import type { Test } from 'tap'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import type { Cluster } from '../../../lib/client/cluster.ts'
import { readRanges, wholeRanges } from '../../../lib/client/consumer/ranges.ts'
import { Admin, Producer } from '../../../lib/client/index.ts'
import { createBackup } from '../../../lib/tools/backup/create.ts'
import { FolderStore } from '../../../lib/tools/backup/stores/folder-store.ts'
import type { ClusterOptions } from '../../../lib/tools/testing/index.ts'
import { runCommand } from '../../support/commands.ts'
import { createPatientCluster } from '../../support/patient-cluster.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'

/** The configs with which a topic is compacted as soon as possible. */
export const compacted = {
  'cleanup.policy': 'compact',
  'segment.ms': '1',
  'min.cleanable.dirty.ratio': '0',
  'delete.retention.ms': '0',
}
export const frequentCleanup = { 'log.cleaner.backoff.ms': '20', 'log.retention.check.interval.ms': '20' }

export const withAuthorizer = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
}

/** Returns a reporter that keeps its warnings. */
export function collectWarnings() {
  const warnings: string[] = []
  return { warnings, progress: () => {}, warn: (text: string) => void warnings.push(text) }
}

/** Returns the path of a folder that does not exist yet. */
export async function newLocation(t: Test) {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  return join(folder, 'backups')
}

export async function run(words: string, env = {}) {
  const { code, stdout, stderr } = await runCommand(words.split(' '), { env })
  return { code, out: stdout + stderr, json: () => JSON.parse(stdout) }
}

/** Runs a command that must succeed, and returns its JSON output. */
export async function json(words: string, env = {}) {
  const result = await run(`${words} --json`, env)
  if (result.code !== 0) throw new Error(`samsa ${words}: ${result.out}`)
  return result.json()
}

export async function rangesOf(client: Cluster, topic: string) {
  const { partitions } = await client.retryTopic(30_000, () => client.topic(topic))
  return wholeRanges(
    client,
    partitions.map(({ partition }) => ({ topic, partition })),
    30_000,
    'readUncommitted',
  )
}

/** Returns the committed records of a topic. It waits until the open transactions have ended. */
export async function recordsOf(client: Cluster, topic: string) {
  const all = []
  for await (const { partition, records } of readRanges(client, await rangesOf(client, topic), false))
    for (const { offset, timestamp, key, value, headers } of records)
      all.push({ partition, offset, timestamp, key: key?.toString(), value: value?.toString(), headers })
  return all.sort((a, b) => a.partition - b.partition)
}

/** Starts a cluster in this process, with clients that end with the test. */
export async function start(t: Test, options: ClusterOptions = {}) {
  const cluster = await createPatientCluster(options)
  const address = { bootstrapServers: cluster.bootstrap }
  const [client, admin, producer] = [openCluster(address), new Admin(address), new Producer(address)]
  t.teardown(() => client.close())
  t.teardown(() => Promise.all([admin.close(), producer.close()]).then(() => cluster.stop()))
  return {
    ...{ cluster, client, admin, producer, address },
    run: (words: string, env = {}) => run(`${words} -b ${cluster.bootstrap}`, env),
    json: (words: string, env = {}) => json(`${words} -b ${cluster.bootstrap}`, env),
    records: (topic: string) => recordsOf(client, topic),
    /** Returns the records as `OFFSET=VALUE`. */
    values: async (topic: string) => (await recordsOf(client, topic)).map(({ offset, value }) => `${offset}=${value}`),
  }
}

/** Creates a backup in this process. `beforePut` may delay or fail each write. */
export async function backUp(
  cluster: Cluster,
  location: string,
  beforePut: (name: string) => unknown = () => {},
  checkpointMs = Infinity,
  maxOutageMs = 60_000,
) {
  const store = new FolderStore(location)
  const put = store.put.bind(store)
  store.put = async (name, parts) => (await beforePut(name), put(name, parts))
  const { warnings, ...reporter } = collectWarnings()
  return {
    ...(await createBackup({
      cluster,
      store,
      timeoutMs: 60_000,
      isFull: false,
      checkpointMs,
      maxOutageMs,
      ...reporter,
    })),
    warnings,
  }
}

/** Writes records of 500 KB to partition 0. */
export async function fill(producer: Producer, topic: string, count: number) {
  for (let i = 0; i < count; i++)
    await producer.send(topic, { key: 'k', value: `${i} `.padEnd(500_000, '.'), partition: 0 })
}
