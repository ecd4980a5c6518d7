/**
 * `npm run test:migration`: follows docs/operate/migration.md from Kafka to Samsa, back and forth again, while mirrors
 * and a target node are killed. Kafka's own verification tools and a Kafka Streams application judge the result.
 */
import { isDeepStrictEqual } from 'node:util'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { copiedBatch } from '../../../lib/client/producer/copied-batch.ts'
import { TransactionalProducer } from '../../../lib/client/producer/transactional-producer.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import { installKafka } from '../../bench/apache-kafka.ts'
import { runChild, startChild, stdoutOf } from '../../support/children.ts'
import { program, removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until, within } from '../../support/waiting.ts'
import { followAdvice } from '../../tools/mirror/advice.ts'
import { logOf, openTransaction, plant } from '../../tools/mirror/clusters.ts'
import { batchWithTimestamps, nanoseconds } from '../../tools/mirror/nanoseconds.ts'
import { prepareApplications } from './applications.ts'
import { startClusters } from './clusters.ts'

const maxPauseMs = 10_000
const protocols = ['classic', 'consumer']

const libs = await installKafka(['kafka_2.13', 'kafka-tools', 'kafka-streams'])
if (libs === undefined) {
  console.error('Apache Kafka cannot be started. Install a JDK 17 or newer, and Maven.')
  process.exit(1)
}
// The optimizing compilers of six JVMs would take most of the CPU time of this short run.
process.env['JAVA_TOOL_OPTIONS'] = '-XX:TieredStopAtLevel=1'
const cwd = await temporaryFolder()
const [{ kafka, samsa }, apps] = await Promise.all([startClusters(libs, cwd), prepareApplications(libs, cwd)])
const [from, to] = [kafka, samsa].map(({ addresses }) => addresses.join())
const [source, target] = [from, to].map((bootstrapServers) => openCluster({ bootstrapServers }))

const route = '--from-config old.properties --to-config new.properties'
const rollback = 'mirror --from-config new.properties --to-config old.properties --topics events --exit-at-end'
const run = (line: string, input = '') => runChild(process.execPath, [program, ...line.split(' ')], { cwd, input })
const output = async (line: string, input = '') => stdoutOf(line, await run(line, input))
const start = (line: string) => startChild(process.execPath, [program, ...line.split(' ')], { cwd })
const eventsIn = (cluster) =>
  Promise.all([0, 1].map(async (partition) => (await logOf(cluster, 'events', partition)).records))
const valuesOf = (records) => records.map(({ value }) => String(value))

function judge(claim: string, holds: boolean, details = ''): void {
  console.log(holds ? `Passed: ${claim}` : `Failed: ${claim}\n${details}`)
  if (!holds) process.exitCode = 1
}

async function judgeRefusal(topic: string, reason: string): Promise<void> {
  const { code, stderr } = await run(`mirror cutover ${route} --topics ${topic} --yes`)
  judge(`the cutover refuses with "${reason}"`, code === 6 && stderr.includes(reason), stderr)
}

async function judgeDamagedCopies(): Promise<void> {
  await output(`topic create planted open -b ${from}`)
  await output(`mirror ${route} --topics planted,open --keep-offsets --exit-at-end`)
  await plant(target, 'planted', [buildBatch([{ value: Buffer.from('forged') }])])
  await output(`produce planted -b ${from}`, 'genuine\n')
  const transaction = await openTransaction(source, 'open', 'undecided')
  await Promise.all([
    judgeRefusal('planted', 'planted/0 differs at offset 0'),
    judgeRefusal('open', 'a transaction is open'),
  ])
  await transaction.abort()
  await output(`topic delete planted open -b ${from}`)
}

async function judgeNanoseconds(): Promise<void> {
  await output(`topic create nanos -c message.timestamp.after.max.ms=9223372036854775807 -b ${from}`)
  const [now, transactions] = [Date.now(), new TransactionalProducer(source, 'nanos', 60_000, {})]
  const batch = copiedBatch(batchWithTimestamps([BigInt(now), nanoseconds]))
  await (await transactions.begin()).appendBatch({ topic: 'nanos', partition: 0 }, batch, () => undefined)
  await transactions.commit()
  for (const [name, line] of Object.entries({ exact: 'cutover --yes --quiet-period 0.1', renumbered: 'run -e' })) {
    const command = `mirror ${line} ${route} --topics nanos --rename nanos=${name}`
    const { stderr } = await run(command)
    judge(
      `the ${name} copy names a timestamp in nanoseconds`,
      stderr.includes(`${nanoseconds} at offset 1 of nanos/0`),
      stderr,
    )
    await output(`${command} --clear-invalid-timestamps`)
    const times = (await logOf(target, name)).records.map(({ timestamp }) => timestamp)
    judge(`the ${name} copy clears only that timestamp`, isDeepStrictEqual(times, [now, -1]), times.join())
  }
  await output(`topic delete nanos -b ${from}`)
}

function groupsAreReady(...names: string[]): Promise<unknown> {
  return until(`${names.join()} can move`, async () => {
    const { groups } = JSON.parse((await run(`mirror status ${route} --topics events --json`)).stdout || '{}')
    return names.every((name) => groups?.some(({ group, state }) => group === name && state === 'ready'))
  })
}

/** Cuts over topics, and stops their producer only when the command asks for that. */
async function cutOver(topics: readonly string[], stopProducer: () => Promise<unknown>): Promise<void> {
  const child = await start(`mirror cutover ${route} --topics ${topics.join()}`)
  await until('the logs are compared', () => child.ending() ?? child.stderr().includes('enter "yes"'))
  await stopProducer()
  child.process.stdin.write('yes\n')
  console.log(stdoutOf('cutover', { ...(await child.ended), stdout: child.stdout(), stderr: child.stderr() }).trim())
}

const pauseMs = ([before, after], event: string): number =>
  after.events(event)[0].timestamp - before.events(event).at(-1).timestamp

async function migrate() {
  await output(`topic create events -p 2 -b ${from}`)
  await output(`topic create copied counts -b ${from}`)
  await output(`acl allow billing to read events -b ${from}`)
  await output(`quota set user billing write 1MB -b ${from}`)
  const producers = [await apps.producer(from, 1)]
  await producers[0].printed('producer_send_success')
  const streams = [await apps.streams(from, 'streams')]
  const readers = await Promise.all(
    protocols.map(async (protocol) => [await apps.consumer(from, protocol, 'earliest')]),
  )
  await Promise.all([streams[0].printed('counted'), ...readers.map(([reader]) => reader.printed('offsets_committed'))])

  console.log('Mirroring, while both mirrors and a target node are killed.')
  const startMirror = () => start(`mirror ${route} --keep-offsets --copy-acls --copy-quotas`)
  const mirrors = [await startMirror(), await startMirror()]
  await (await apps.copier(from)).finished()
  await groupsAreReady('copier')
  const copier = await apps.copier(from)
  const victim = await target.leaderOf('events', 0)
  await samsa.kill(victim)
  await copier.finished()
  for (const [index, mirror] of mirrors.entries()) {
    judge(`mirror ${index + 1} runs until it is killed`, mirror.ending() === undefined, mirror.stderr())
    mirror.process.kill('SIGKILL')
    mirrors[index] = await startMirror()
  }
  await Promise.all(readers.map(([reader]) => reader.stop()))
  await groupsAreReady('copier', ...protocols.map((protocol) => `${protocol}-readers`))
  for (const [index, protocol] of protocols.entries()) readers[index].push(await apps.consumer(to, protocol, 'none'))
  await judgeRefusal('events', 'is not in sync')
  await samsa.start(victim)
  await Promise.all(readers.map(([, reader]) => reader.printed('offsets_committed')))
  await until('all replicas are in sync', async () =>
    (await target.metadata(null)).topics.every(({ partitions }) =>
      partitions.every(({ isr, replicas }) => isr.length === replicas.length),
    ),
  )
  await judgeRefusal('events', 'a producer still writes')

  const internal = (await source.metadata(null)).topics
    .map(({ name }) => name)
    .filter((name) => name.startsWith('digits-'))
  await cutOver(['copied', 'counts', ...internal], () => streams[0].stop().then(() => groupsAreReady('digits')))
  streams.push(await apps.streams(to, 'streams'))
  await streams[1].printed('counted')
  await cutOver(['events'], () => producers[0].stop())
  producers.push(await apps.producer(to, 2))
  await until('the producer has moved', () => producers[1].events('producer_send_success').length > 300)
  await producers[1].stop()
  for (const mirror of mirrors) {
    await within('a mirror ends', mirror.ended)
    judge('a mirror ends after the last cutover', mirror.stderr().includes('have been cut over'), mirror.stderr())
  }
  await (await apps.copier(to)).finished()
  return { producers, streams, readers }
}

async function judgeApplications({ producers, streams, readers }): Promise<void> {
  const logs = await eventsIn(target)
  const nameOf = ({ partition, offset, key, value }): string => `${partition}/${offset} ${key}=${value}`
  const stored = new Set(
    logs.flatMap((records, partition) => records.map((record) => nameOf({ ...record, partition }))),
  )
  const acknowledged = producers.flatMap((producer) => producer.events('producer_send_success')).map(nameOf)
  judge(
    `all ${acknowledged.length} acknowledged offsets have the same record`,
    acknowledged.every((name) => stored.has(name)),
  )
  for (const [index, runs] of readers.entries()) {
    const read = () => runs.flatMap((reader) => reader.events('record_data')).map(nameOf)
    await until('the group has read every record', () => new Set(read()).size >= stored.size)
    await runs[1].stop()
    judge(
      `the ${protocols[index]} group skips no record, and repeats ${read().length - stored.size}`,
      isDeepStrictEqual(new Set(read()), stored),
    )
  }
  const copied = valuesOf((await logOf(target, 'copied')).records)
  judge(`the copier wrote each of ${logs[0].length} records once`, isDeepStrictEqual(copied, valuesOf(logs[0])))
  const expected = new Map<string, number>()
  for (const name of stored) expected.set(name.at(-1), (expected.get(name.at(-1)) ?? 0) + 1)
  const counts = async () =>
    new Map((await logOf(target, 'counts')).records.map(({ key, value }) => [String(key), Number(value)]))
  await until(
    'all records are counted',
    async () => [...(await counts()).values()].reduce((a, b) => a + b) >= stored.size,
  )
  await streams[1].stop()
  judge('the counts of Kafka Streams are exact', isDeepStrictEqual(await counts(), expected))
  console.log(`The results of Kafka Streams paused for ${pauseMs(streams, 'counted')} ms, including its restart.`)
  const pause = pauseMs(producers, 'producer_send_success')
  judge(`the producer paused for ${pause} ms, including its restart`, pause <= maxPauseMs)
}

/** Restarts the producer and the groups in Kafka after the rollback, and moves them again. */
async function judgeSecondAttempt({ producers, readers }): Promise<void> {
  const startReaders = async (address: string): Promise<void> => {
    for (const [index, protocol] of protocols.entries())
      readers[index].push(await apps.consumer(address, protocol, 'none'))
    await Promise.all(readers.map((runs) => runs.at(-1).printed('offsets_committed')))
  }
  const stopReaders = () => Promise.all(readers.map((runs) => runs.at(-1).stop()))
  producers.push(await apps.producer(from, 3))
  await startReaders(from)
  await judgeRefusal('events', 'was rolled back')
  await output(`config unset topic events samsa.deletion.protection -b ${to}`)
  const line = `mirror ${route} --topics events --keep-offsets`
  stdoutOf(line, await followAdvice(run, `${line} --exit-at-end`))
  const mirror = await start(line)
  await stopReaders()
  await groupsAreReady(...protocols.map((protocol) => `${protocol}-readers`))
  await startReaders(to)
  await cutOver(['events'], () => producers[2].stop())
  producers.push(await apps.producer(to, 4))
  await producers[3].printed('producer_send_success')
  await producers[3].stop()
  const printed = (runs, event: string) => valuesOf(runs.flatMap((app) => app.events(event))).sort()
  const sent = printed(producers, 'producer_send_success')
  await until('the groups have read every record', () =>
    readers.every((runs) => new Set(printed(runs, 'record_data')).size >= sent.length),
  )
  await Promise.all([stopReaders(), within('the mirror ends', mirror.ended)])
  for (const [index, runs] of readers.entries()) {
    const read = printed(runs, 'record_data')
    judge(
      `after both attempts, the ${protocols[index]} group has read each of ${sent.length} records once`,
      isDeepStrictEqual(read, sent),
      `It has read ${read.length}.`,
    )
  }
  await output(rollback)
  const [returned, original] = await Promise.all(
    [source, target].map(async (side) => (await eventsIn(side)).map(valuesOf)),
  )
  judge('the second rollback adds only the new records to Kafka', isDeepStrictEqual(returned, original))
}

try {
  await judgeDamagedCopies()
  await judgeNanoseconds()
  const applications = await migrate()
  await judgeApplications(applications)
  for (const kind of ['acl', 'quota']) {
    const [before, after] = await Promise.all([from, to].map((address) => output(`${kind} list -b ${address}`)))
    judge(`"${kind} list" is equal in both clusters`, before === after && after.includes('billing'), before + after)
  }
  await output(`config set topic events samsa.deletion.protection=true -b ${to}`)
  const back = await run(rollback)
  const [returned, original] = await Promise.all(
    [source, target].map(async (side) => (await eventsIn(side)).map(valuesOf)),
  )
  judge(
    'the way back adds only the new records to Kafka',
    back.code === 0 && isDeepStrictEqual(returned, original),
    back.stderr,
  )
  judge(
    'a config that Kafka rejects is named',
    back.stderr.includes('does not get samsa.deletion.protection'),
    back.stderr,
  )
  await judgeSecondAttempt(applications)
} catch (error) {
  judge('the migration finishes', false, error.stack)
}
await Promise.all([kafka.end(), samsa.end(), removeFolder(cwd)])
process.exit()
