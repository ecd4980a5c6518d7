/**
 * Kills workers and nodes while a share group processes a topic. Every record must end up accepted or dead-lettered,
 * and none may be delivered after its acceptance was confirmed. `SHARE_RECORDS` and `SHARE_WORKERS` set the size.
 */
import { resolve } from 'node:path'
import { createInterface } from 'node:readline'
import t from 'tap'
import { describeShareOffsets, totalUnaccepted } from '../../../lib/client/admin/share-groups.ts'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { readRanges, wholeRanges } from '../../../lib/client/consumer/ranges.ts'
import { Admin, Producer } from '../../../lib/client/index.ts'
import { type Child, startChild } from '../../support/children.ts'
import { startCluster } from '../../support/cluster-processes.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../../support/seed.ts'
import { until } from '../../support/waiting.ts'
import { numbers } from './queue-fixture.ts'

const records = Number(process.env['SHARE_RECORDS'] ?? 20_000)
const workerCount = Number(process.env['SHARE_WORKERS'] ?? 8)
/**
 * The number of equal steps in which progress is measured. A worker is killed after each step, and a node after every
 * tenth step.
 */
const steps = 50
const limitMs = 300_000

/** The last delivery, the first confirmation and the processing of each record, as the workers report them. */
class Events {
  readonly deliveredAt = new Map<string, number>()
  readonly confirmedAt = new Map<string, number>()
  readonly processed = new Set<string>()

  add(line: string): void {
    const [event, value = '', time] = line.split(' ')
    if (event === 'processed') this.processed.add(value)
    else if (event === 'delivered')
      this.deliveredAt.set(value, Math.max(Number(time), this.deliveredAt.get(value) ?? 0))
    else this.confirmedAt.set(value, Math.min(Number(time), this.confirmedAt.get(value) ?? Infinity))
  }
}

async function createQueue(bootstrapServers: string, partitions: number): Promise<void> {
  const [admin, producer] = [new Admin({ bootstrapServers }), new Producer({ bootstrapServers })]
  await admin.createTopic('jobs', { partitions, replicationFactor: 3 })
  const configs = { 'share.auto.offset.reset': 'earliest', 'errors.deadletterqueue.topic.name': 'dlq.jobs' }
  await admin.alterConfigs({ type: 'group', name: 'workers' }, configs)
  await producer.send(
    'jobs',
    numbers(records).map((value, index) => ({ value, partition: index % partitions })),
  )
  await Promise.all([admin.close(), producer.close()])
}

for (let seed = chooseSeed(), end = seed + rounds(1); seed < end; seed++) {
  const choice = seeded(seed)
  t.test(`${records} records and ${workerCount} workers (${repeatRoundCommand(seed)})`, { timeout: 0 }, async (t) => {
    const cluster = await startCluster({
      set: { 'broker.session.timeout.ms': '4000', 'broker.heartbeat.interval.ms': '1000' },
    })
    const bootstrapServers = cluster.nodes.map(({ port }) => `127.0.0.1:${port}`).join(',')
    const client = openCluster({ bootstrapServers })
    const workers: Child[] = []
    t.teardown(async () => {
      for (const worker of workers) worker.process.kill('SIGKILL')
      client.close()
      await cluster.end()
    })
    await createQueue(bootstrapServers, choice.pick([1, 3]))
    const events = new Events()
    const startWorker = async (): Promise<Child> => {
      const worker = await startChild(process.execPath, [
        resolve('dist-test/client/share/worker.fixture.js'),
        bootstrapServers,
      ])
      createInterface({ input: worker.process.stdout as NodeJS.ReadableStream }).on('line', (line) => events.add(line))
      return worker
    }
    const killWorker = async (worker: Child): Promise<void> => {
      worker.process.kill('SIGKILL')
      if ((await worker.ended).signal !== 'SIGKILL') t.fail(`a worker has exited by itself: ${worker.stderr()}`)
    }
    while (workers.length < workerCount) workers.push(await startWorker())

    let restarted = Promise.resolve()
    let killedDuringWork = 0
    for (let step = 1; step < steps; step++) {
      await until(`step ${step}`, () => events.deliveredAt.size >= (step * records) / steps, limitMs)
      const index = choice.below(workerCount)
      await killWorker(workers[index] as Child)
      workers[index] = await startWorker()
      if (step % 10 !== 5) continue
      await restarted
      const { partitions } = (await client.retry(limitMs, () => client.metadata(['jobs']))).topics[0] ?? {}
      const leader = partitions?.[0]?.leader ?? -1
      const node = choice.below(2) === 0 && leader > 0 ? cluster.node(leader) : choice.pick(cluster.nodes)
      if (events.deliveredAt.size < records) killedDuringWork++
      await node.kill()
      restarted = node.start()
    }
    await restarted

    const offsets = await until(
      'the group to finish',
      async () => {
        const all = await describeShareOffsets(client, 'workers', limitMs)
        return all.reduce((sum, { startOffset }) => sum + (startOffset ?? 0), 0) === records && all
      },
      limitMs,
    )
    await Promise.all(workers.map(killWorker))
    const letters = new Set<string>()
    const places = (await client.retry(limitMs, () => client.topic('dlq.jobs'))).partitions.map(({ partition }) => ({
      topic: 'dlq.jobs',
      partition,
    }))
    for await (const chunk of readRanges(client, await wholeRanges(client, places, limitMs), false))
      for (const { value } of chunk.records) letters.add(String(value))

    const { deliveredAt, confirmedAt, processed } = events
    t.comment(
      `${confirmedAt.size} confirmed, ${letters.size} dead letters, ${killedDuringWork} nodes killed during the work`,
    )
    t.ok(killedDuringWork > 0 && confirmedAt.size > records / 2, 'the run has tested something')
    t.strictSame(
      numbers(records).filter((value) => !processed.has(value) && !letters.has(value)),
      [],
      'no record is lost',
    )
    t.strictSame(
      [...confirmedAt].filter(([value, at]) => (deliveredAt.get(value) ?? 0) > at),
      [],
      'no record is delivered after its confirmation',
    )
    t.strictSame(
      [...letters].filter((value) => confirmedAt.has(value)),
      [],
      'no confirmed record is dead-lettered',
    )
    t.strictSame(
      totalUnaccepted(offsets),
      { deadLettered: letters.size, discarded: 0, expired: 0 },
      'the counts are exact',
    )
  })
}
