/**
 * Every job of a queue is done, waiting, in progress, a dead letter or reported as lost, and the counts add up. This
 * test checks that rule while it changes the topics and configs, kills nodes, and runs jobs that misbehave.
 */
import { deepStrictEqual, equal, ok } from 'node:assert'
import { readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import { groupLag, totalLag } from '../../../lib/client/admin/lag.ts'
import { totalUnaccepted } from '../../../lib/client/admin/share-groups.ts'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { readRanges, wholeRanges } from '../../../lib/client/consumer/ranges.ts'
import { type Child, startChild } from '../../support/children.ts'
import { runCommand } from '../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { range } from '../../support/range.ts'
import { chooseSeed, repeatRoundCommand, rounds, type Seeded, seeded } from '../../support/seed.ts'
import { until } from '../../support/waiting.ts'
import { lockMs, startQueues } from './queue-fixture.ts'

const limitMs = 240_000
const group = { type: 'group', name: 'workers' } as const
const deadLetterTopics = ['dlq.a', 'dlq.b']
const idOf = (job: string): number => parseInt(job)

/** Two worker processes, which are restarted when they crash. */
class Workers {
  readonly #arguments: string[]
  readonly #children = new Set<Child>()
  #loops: Promise<void>[] = []
  #isStopped = true

  constructor(bootstrapServers: string, eventFile: string) {
    const program = resolve('dist-test/client/share/accounting-worker.fixture.js')
    this.#arguments = [program, bootstrapServers, eventFile, String(lockMs)]
  }

  start(): void {
    this.#isStopped = false
    this.#loops = [this.#supervise(), this.#supervise()]
  }

  async #supervise(): Promise<void> {
    while (!this.#isStopped) {
      const child = await startChild(process.execPath, this.#arguments)
      this.#children.add(child)
      if (this.#isStopped) child.process.kill('SIGKILL')
      const { signal } = await child.ended
      this.#children.delete(child)
      equal(signal, 'SIGKILL', `a worker has exited unexpectedly: ${child.stderr()}`)
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    for (const child of this.#children) child.process.kill('SIGKILL')
    await Promise.all(this.#loops)
  }
}

class History {
  readonly seen = { deadLettered: 0, discarded: 0, expired: 0, kept: 0, interrupted: 0, redriven: 0 }
  readonly #queues: Awaited<ReturnType<typeof startQueues>>
  readonly #client: ReturnType<typeof openCluster>
  readonly #random: Seeded
  readonly #workers: Workers
  readonly #eventFile: string
  readonly #kinds: string[] = []
  #partitions = 1
  #deadLetterTopic = 'dlq.a'
  /** The number of jobs that the current topic has discarded while the group had no dead-letter topic. */
  #allowedDiscards = 0

  constructor(folder: string, queues: Awaited<ReturnType<typeof startQueues>>, seed: number) {
    this.#queues = queues
    this.#client = openCluster({ bootstrapServers: queues.bootstrapServers })
    this.#random = seeded(seed)
    this.#eventFile = join(folder, 'events')
    this.#workers = new Workers(queues.bootstrapServers, this.#eventFile)
  }

  async run(): Promise<void> {
    const { admin } = this.#queues
    writeFileSync(this.#eventFile, '')
    await admin.createTopic('jobs', { partitions: 1, replicationFactor: 3 })
    await admin.createTopic('retried', { partitions: 2, replicationFactor: 3 })
    await admin.alterConfigs(group, {
      'share.record.lock.duration.ms': String(lockMs),
      'share.delivery.count.limit': '2',
      'share.heartbeat.interval.ms': '250',
      'share.session.timeout.ms': '1500',
    })
    await this.#switchDeadLetterTopic()
    this.#workers.start()
    try {
      await this.#waitFor('a start offset', ({ partitions }) => totalLag(partitions) === 0)
      for (const step of this.#shuffledSteps()) {
        await step()
        await this.#produce('good', 'rejected', 'good', this.#random.pick(['throws', 'good']), 'good')
      }
      await this.#checkRedrives()
    } finally {
      await this.#workers.stop()
      this.#client.close()
    }
  }

  #shuffledSteps(): (() => Promise<unknown>)[] {
    const steps = [
      ...['crashes', 'hangs', 'blocks'].map((kind) => () => this.#produce('good', 'good', kind, 'good', 'good')),
      () => this.#addPartition(),
      () => this.#recreateTopic(),
      () => this.#deleteRecords(),
      () => this.#deleteRecordsWithoutWorkers(),
      () => this.#switchDeadLetterTopic(),
      () => this.#blockDeadLetters({ 'errors.deadletterqueue.group.enable': 'false' }),
      () => this.#blockDeadLetters({ 'cleanup.policy': 'compact' }),
      () => this.#discard(),
      () => this.#killNode(),
      () => this.#redrive(this.#deadLetterTopic),
      () => this.#redrive(this.#deadLetterTopic, '--to', 'retried'),
    ]
    return Array.from({ length: steps.length }, () => steps.splice(this.#random.below(steps.length), 1)).flat()
  }

  /** Sends jobs to one partition, by default the newest, in one batch. Rejected jobs have no key. */
  async #produce(...kinds: string[]): Promise<void> {
    const partition = this.#random.below(3) === 0 ? this.#random.below(this.#partitions) : this.#partitions - 1
    const at = Date.now() - 1000
    const records = kinds.map((kind) => {
      const id = this.#kinds.push(kind) - 1
      return {
        partition,
        timestamp: at,
        key: kind === 'rejected' ? null : String(id),
        value: JSON.stringify({ id, kind, at }),
      }
    })
    // A new producer has no stale metadata about the partitions.
    const producer = this.#queues.newProducer()
    await producer.send('jobs', records).finally(() => producer.close())
  }

  async #addPartition(): Promise<void> {
    await this.#queues.admin.createPartitions('jobs', ++this.#partitions)
    await this.#untilEveryNodeKnows()
  }

  async #untilEveryNodeKnows(): Promise<void> {
    for (const bootstrapServers of this.#queues.bootstrapServers.split(',')) {
      const client = openCluster({ bootstrapServers })
      const count = async () => (await client.metadata(['jobs'])).topics[0]?.partitions.length
      await until('the new partitions', async () => (await count()) === this.#partitions, limitMs)
      client.close()
    }
  }

  async #recreateTopic(): Promise<void> {
    await this.#finishAndCheck()
    await this.#workers.stop()
    writeFileSync(this.#eventFile, '')
    this.#allowedDiscards = 0
    await this.#queues.admin.deleteTopic('jobs')
    this.#partitions = 3 - Math.min(2, this.#partitions)
    await this.#queues.admin.createTopic('jobs', { partitions: this.#partitions, replicationFactor: 3 })
    await this.#untilEveryNodeKnows()
    await this.#produce('good', 'good')
    this.#workers.start()
  }

  async #deleteRecords(): Promise<void> {
    const { partitions } = await this.#waitFor('the end offsets', () => true)
    for (const { topic, partition, end } of partitions)
      await this.#queues.admin.deleteRecords({ topic, partition, nextOffset: end ?? 0 })
  }

  async #deleteRecordsWithoutWorkers(): Promise<void> {
    await this.#workers.stop()
    await this.#produce('good', 'good', 'good')
    await this.#deleteRecords()
    await this.#finishAndCheck()
    this.#workers.start()
  }

  /** A consumer subscribes to the topic first, which creates it. */
  async #switchDeadLetterTopic(): Promise<void> {
    const name = deadLetterTopics.find((other) => other !== this.#deadLetterTopic) ?? ''
    await this.#client.metadata([name], true)
    await this.#queues.admin.alterConfigs(group, { 'errors.deadletterqueue.topic.name': name })
    this.#deadLetterTopic = name
  }

  async #blockDeadLetters(configs: Record<string, string>): Promise<void> {
    const topic = { type: 'topic', name: this.#deadLetterTopic } as const
    await this.#queues.admin.alterConfigs(topic, configs)
    await until(
      'a job that is kept or discarded',
      async () => {
        await this.#produce('rejected', 'throws')
        const { partitions } = await this.#waitFor(
          'an outcome',
          (lag) => totalLag(lag.partitions) === 0 || lag.partitions.some(isKeeping),
        )
        equal(totalUnaccepted(partitions)?.discarded, this.#allowedDiscards, 'jobs were discarded')
        return partitions.some(isKeeping)
      },
      limitMs,
    )
    this.seen.kept++
    if (this.#random.below(2) === 0) await this.#killNode()
    await this.#queues.admin.alterConfigs(topic, {
      'errors.deadletterqueue.group.enable': 'true',
      'cleanup.policy': 'delete',
    })
  }

  async #discard(): Promise<void> {
    await this.#finishAndCheck()
    const setTopic = async (name: string | null): Promise<void> => {
      await this.#queues.admin.alterConfigs(group, { 'errors.deadletterqueue.topic.name': name })
      await this.#waitFor('the config', ({ partitions }) =>
        partitions.every(({ activity }) => activity?.deadLetterTopic === (name ?? '')),
      )
    }
    await setTopic(null)
    await this.#produce('rejected')
    this.#allowedDiscards++
    await this.#finishAndCheck()
    await setTopic(this.#deadLetterTopic)
  }

  async #killNode(): Promise<void> {
    const node = String(1 + this.#random.below(3))
    await this.#queues.cluster.chaos('kill', node)
    await this.#produce('good', 'rejected')
    await this.#queues.cluster.chaos('start', node)
  }

  async #redrive(...words: string[]): Promise<void> {
    const { code, stderr } = await runCommand([
      'redrive',
      ...words,
      '--execute',
      '--bootstrap',
      this.#queues.bootstrapServers,
    ])
    equal(code, 0, stderr)
  }

  /** Waits for a complete reading of the group that meets a condition. */
  #waitFor(what: string, isMet: (lag: Awaited<ReturnType<typeof groupLag>>) => boolean) {
    const read = async () => {
      const lag = await groupLag(this.#client, 'workers', limitMs).catch(() => undefined)
      const isComplete =
        lag?.partitions.filter(({ activity, end }) => activity && end !== null).length === this.#partitions
      return isComplete && isMet(lag) && lag
    }
    return until(what, read, limitMs)
  }

  #events(name: string): string[] {
    const lines = readFileSync(this.#eventFile, 'utf8').split('\n')
    return [...new Set(lines.filter((line) => line.startsWith(`${name} `)).map((line) => line.slice(name.length + 1)))]
  }

  async #read(topic: string) {
    const [info] = (await this.#client.retry(limitMs, () => this.#client.metadata([topic]))).topics
    const partitions = (info?.partitions ?? []).map(({ partition }) => ({ topic, partition }))
    const ranges = await wholeRanges(this.#client, partitions, limitMs, 'readUncommitted')
    const records = []
    for await (const chunk of readRanges(this.#client, ranges, false, undefined, 'readUncommitted'))
      records.push(...chunk.records)
    return records.map(({ value, headers }) => {
      const header = (name: string) => String(headers.find(({ key }) => key === `__dlq.errors.${name}`)?.value)
      const job = `${JSON.parse(String(value)).id}@${header('partition')}:${header('offset')}`
      return { job, attempt: `${job}x${header('delivery.count')}`, topicId: header('topic.id') }
    })
  }

  /** Waits until no job is waiting or in progress, and checks that all the others are accounted for. */
  async #finishAndCheck(): Promise<void> {
    const { partitions } = await this.#waitFor('the group to finish', (lag) => totalLag(lag.partitions) === 0)
    const { id } = await this.#client.retry(limitMs, () => this.#client.topic('jobs'))
    const all = await Promise.all(deadLetterTopics.map((topic) => this.#read(topic)))
    const letters = all.flat().filter(({ topicId }) => topicId === id)
    const dead = new Set(letters.map(({ job }) => job))
    const [processed, confirmed, interrupted] = ['processed', 'confirmed', 'interrupted'].map((name) =>
      this.#events(name),
    )
    for (const { partition, start, end, unaccepted } of partitions) {
      const offsetsOf = (jobs: Iterable<string>) =>
        new Set([...jobs].filter((job) => job.includes(`@${partition}:`)).map((job) => Number(job.split(':')[1])))
      const { deadLettered, discarded, expired } = unaccepted
      const known = offsetsOf([...processed, ...dead])
      const missing = range(end).filter((offset) => !known.has(offset))
      const about = `partition ${partition} (${start}-${end}) counts ${JSON.stringify(unaccepted)}`
      ok(missing.length <= discarded + expired, `the jobs ${missing.join()} are lost, but ${about}`)
      ok(
        missing.filter((offset) => offset >= start).length <= discarded,
        `the jobs ${missing.join()} are lost, but ${about}`,
      )
      const done = end - deadLettered - discarded - expired
      const [least, most] = [offsetsOf(confirmed).size, offsetsOf(processed).size]
      ok(least <= done && done <= most, `${least} to ${most} jobs are done, but ${about}`)
      // A record can expire while its dead letter is being written.
      const written = offsetsOf(dead).size
      ok(
        deadLettered <= written && written <= deadLettered + expired,
        `there are ${written} dead letters, but ${about}`,
      )
    }
    const counts = totalUnaccepted(partitions)
    equal(counts.discarded, this.#allowedDiscards, 'jobs were discarded')
    deepStrictEqual(
      confirmed.filter((job) => dead.has(job)),
      [],
      'dead letters were confirmed as accepted',
    )
    const victims = letters.filter(
      ({ job, attempt }) => this.#kinds[idOf(job)] === 'good' && interrupted.includes(attempt),
    )
    deepStrictEqual(victims, [], "good jobs became dead letters through their neighbour's crash")
    const redriven = this.#events('redriven').map(idOf)
    const timesDead = (job: number) =>
      new Set(
        all
          .flat()
          .filter((letter) => idOf(letter.job) === job)
          .map((letter) => letter.job + letter.topicId),
      ).size
    deepStrictEqual(
      redriven.filter((job) => redriven.filter((other) => other === job).length > timesDead(job)),
      [],
      'jobs were redriven twice',
    )
    for (const [name, count] of Object.entries({
      ...counts,
      interrupted: interrupted.length,
      redriven: redriven.length,
    }))
      this.seen[name] += count
  }

  async #checkRedrives(): Promise<void> {
    await this.#finishAndCheck()
    for (const topic of deadLetterTopics) await this.#redrive(topic)
    await this.#finishAndCheck()
    const expected = []
    for (const topic of deadLetterTopics) {
      await this.#redrive(topic, '--to', 'retried')
      expected.push(...Array.from(new Set((await this.#read(topic)).map(({ job, topicId }) => job + topicId)), idOf))
    }
    const retried = (await this.#read('retried')).map(({ job }) => idOf(job))
    deepStrictEqual(
      retried.sort((a, b) => a - b),
      expected.sort((a, b) => a - b),
      'each dead letter must be redriven once',
    )
  }
}

function isKeeping({ activity }): boolean {
  return activity.awaitingDeadLetter > 0 && activity.deadLetterProblem !== null
}

for (let seed = chooseSeed(), end = seed + rounds(1); seed < end; seed++) {
  t.test(`every job is accounted for (${repeatRoundCommand(seed)})`, { timeout: 0 }, async (t) => {
    const folder = await temporaryFolder()
    t.teardown(() => removeFolder(folder))
    const history = new History(folder, await startQueues(t, 3), seed)
    await history.run()
    t.comment(JSON.stringify(history.seen))
    // Retention may delete the crashing job before it runs, so interruptions are not required.
    const { interrupted: _, ...required } = history.seen
    t.strictSame(
      Object.keys(required).filter((name) => required[name] === 0),
      [],
      'every outcome has occurred',
    )
  })
}
