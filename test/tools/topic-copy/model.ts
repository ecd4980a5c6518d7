/** One random copy, with a model of the records that its target must have. Each function throws at a violation. */
import assert from 'node:assert/strict'
import { awaitAgreement } from '../../../lib/client/admin/broker-agreement.ts'
import { wholeRanges } from '../../../lib/client/consumer/ranges.ts'
import { BatchingProducer } from '../../../lib/client/producer/producer.ts'
import { TransactionalProducer } from '../../../lib/client/producer/transactional-producer.ts'
import { loadCodecs } from '../../../lib/protocol/records/codecs.ts'
import { untilWritable } from '../../../lib/tools/common/writable-topics.ts'
import { range } from '../../support/range.ts'
import { type Seeded, seeded } from '../../support/seed.ts'
import { until } from '../../support/waiting.ts'
import { type copiesOn, place } from './copies.ts'

type Copies = ReturnType<typeof copiesOn>

/** The source topic, and every record that was committed to it, in the order in which they were written. */
class Source {
  readonly history = []
  partitions: number
  readonly name: string
  readonly isCompacted: boolean
  readonly partitioner: 'murmur2' | 'crc32'
  readonly #copies: Copies
  readonly #random: Seeded
  readonly #clock: 'rising' | 'constant' | 'random'
  readonly #keys: number
  readonly #startedAt = Date.now() - 3_600_000
  #ids = 0

  constructor(copies: Copies, random: Seeded) {
    this.#copies = copies
    this.#random = seeded(random.below(2 ** 30))
    this.name = `source-${random.seed}`
    this.partitions = 1 + random.below(5)
    this.isCompacted = random.below(3) === 0
    this.partitioner = random.pick(['murmur2', 'crc32'])
    this.#clock = random.pick(['rising', 'constant', 'random'])
    this.#keys = random.pick([5, 50, 300])
  }

  /** Whether a key belongs to one partition. */
  isHashed(key: Buffer | null): boolean {
    return key !== null && (key.length > 0 || this.partitioner === 'murmur2')
  }

  #record(ownKey?: string) {
    const random = this.#random
    const id = this.#ids++
    const unusual = ownKey ? Buffer.from(ownKey) : [null, Buffer.alloc(0)][this.isCompacted ? 2 : random.below(20)]
    const key = unusual === undefined ? Buffer.from(`key-${random.below(this.#keys)}`) : unusual
    const headers = [{ key: 'id', value: Buffer.from(String(id)) }]
    if (random.below(4) === 0) headers.push({ key: 'é', value: null }, { key: 'é', value: random.bytes(3) })
    return {
      id,
      key,
      value: random.below(10) === 0 ? null : random.bytes(random.below(150)),
      headers,
      timestamp: this.#startedAt + { rising: id, constant: 0, random: random.below(100_000) }[this.#clock],
      partition: this.isHashed(key) ? place[this.partitioner](key, this.partitions) : random.below(this.partitions),
    }
  }

  /** Writes some records. For an open transaction, it returns the function that ends it. */
  async write(mode = this.#random.pick(['plain', 'plain', 'commit', 'abort']), keys?: readonly string[]) {
    const { client } = this.#copies
    const options = { codec: this.#random.pick(['none', 'none', 'gzip', 'snappy', 'lz4', 'zstd']), batchBytes: 1500 }
    const records = (keys ?? range(1 + this.#random.below(120)).fill(undefined)).map((key) => this.#record(key))
    const transactions = new TransactionalProducer(client, `${this.name}-${mode}`, 600_000, options)
    const producer = mode === 'plain' ? new BatchingProducer(client, options) : await transactions.begin()
    const deliveries = await producer.sendAll(this.name, records)
    const end = async (commits: boolean) => {
      if (mode !== 'plain') await (commits ? transactions.commit() : transactions.abort())
      if (commits) this.history.push(...records.map((record, at) => ({ ...record, offset: deliveries[at].offset })))
      this.history.sort((a, b) => a.id - b.id)
    }
    return mode === 'open' ? end : end(mode !== 'abort')
  }

  /** With only a few moved keys, the timestamps decide their order. Unless they rise, more keys must move. */
  async prepareIncrease() {
    const keys = range(100).map((index) => `moved-${index}`)
    if (this.#clock !== 'rising') await this.write('plain', keys)
  }

  /** Waits until all brokers know the partitions, which takes a moment on Apache Kafka. */
  async visible() {
    const partitions = new Map([[this.name, this.partitions]])
    await untilWritable(this.#copies.client, partitions, 60_000)
    await awaitAgreement(this.#copies.client, [this.name], '', 60_000)
  }

  /** Waits for the markers of all ended transactions. */
  settled() {
    const partitions = range(this.partitions).map((partition) => ({ topic: this.name, partition }))
    const ends = async (isolation) =>
      (await wholeRanges(this.#copies.client, partitions, 60_000, isolation)).map(({ to }) => to).join()
    return until('the markers', async () => (await ends('readCommitted')) === (await ends('readUncommitted')))
  }
}

const idOf = ({ headers }) => Number(String(headers[0].value))
const contentOf = ({ key, value, headers, timestamp }) => ({ key, value, headers, timestamp })

function checkRecords(source: Source, logs, surviving: ReadonlySet<number>): void {
  const byId = new Map(source.history.map((record) => [record.id, record]))
  const seen = new Set()
  for (const [partition, log] of logs.entries()) {
    const lastIds = new Map()
    for (const record of log) {
      const original = byId.get(idOf(record))
      assert.ok(original !== undefined, `record ${idOf(record)} was never committed`)
      const { id, key } = original
      assert.ok(!seen.has(id), `record ${id} is duplicated`)
      seen.add(id)
      assert.deepEqual(contentOf(record), contentOf(original))
      const isHashed = source.isHashed(key)
      assert.equal(partition, isHashed ? place[source.partitioner](key, logs.length) : original.partition % logs.length)
      const sequence = isHashed ? `key ${key}` : `partition ${original.partition}`
      assert.ok(id > (lastIds.get(sequence) ?? -1), `record ${id} of ${sequence} is out of order`)
      lastIds.set(sequence, id)
    }
  }
  assert.deepEqual(
    [...surviving].filter((id) => !seen.has(id)),
    [],
    'records are missing',
  )
}

async function checkGroup({ admin }: Copies, source: Source, logs, { group, read, outcome }): Promise<void> {
  const isUnread = new Map(source.history.map(({ id, partition, offset }) => [id, offset >= (read[partition] ?? 0)]))
  const committed = (await admin.listGroupOffsets(group)).filter(({ topic }) => topic !== source.name)
  assert.equal(committed.length, logs.length)
  const following = []
  for (const { partition, nextOffset } of committed) {
    const unread = logs[partition].filter((record) => isUnread.get(idOf(record)))
    const skipped = unread.filter(({ offset }) => offset < nextOffset)
    // A record that compaction has removed from the source is not one that the group would have read there.
    const superseded = (record) => source.history.some(({ id, key }) => id > idOf(record) && record.key.equals(key))
    assert.deepEqual(skipped.filter((record) => !source.isCompacted || !superseded(record)).map(idOf), [], 'skipped')
    following.push(...logs[partition].filter(({ offset }) => offset >= nextOffset))
    if (!source.isCompacted)
      assert.equal(
        logs[partition].find(({ offset }) => offset >= nextOffset),
        unread[0],
      )
  }
  const repeated = following.filter((record) => !isUnread.get(idOf(record))).length
  if (!source.isCompacted) assert.deepEqual([outcome.repeated, outcome.unread], [repeated, following.length - repeated])
}

/** Runs copies that are killed, or that compete, while a producer writes. Returns the events that occurred. */
async function disturbedRuns(copies: Copies, source: Source, random: Seeded, line: string): Promise<string[]> {
  const events = []
  for (let runs = 1 + random.below(3); runs > 0; runs--) {
    const endOpen = random.below(4) === 0 ? await source.write('open') : undefined
    let isLive = random.below(2) === 0
    if (isLive) events.push('live')
    const producing = (async () => {
      for (let writes = 0; isLive && writes < 10; writes++) {
        await source.write()
        await new Promise((resolve) => setTimeout(resolve, 40))
      }
    })()
    const kill = random.pick([
      { count: 1 + random.below(120) },
      // Produce, EndTxn and IncrementalAlterConfigs.
      { api: 0, count: 1 + random.below(12) },
      { api: 26, count: 1 + random.below(4) },
      { api: 26, count: 4 + random.below(4) },
      { api: 44, count: 1 + random.below(2) },
    ])
    const signals = [{ signal: random.pick(['SIGKILL', 'SIGKILL', 'SIGKILL', 'SIGINT']), ...kill }]
    if (random.below(5) === 0) signals.push({})
    const started = await Promise.all(
      signals.map((at) => copies.start(line, { ...at, tickMs: random.pick([0, 300, 300]) })),
    )
    for (const { code, stderr } of await Promise.all(started.map(({ ended }) => ended))) {
      assert.ok([null, 0, 6, 130].includes(code), stderr)
      if (code === null) events.push('kill')
      if (stderr.includes('taken over')) events.push('takeover')
      if (stderr.includes('open transaction')) events.push('open transaction')
    }
    isLive = false
    await producing
    await endOpen?.(random.below(2) === 0)
  }
  return events
}

/** Copies a random topic, and compares the target with the model. Returns the events that occurred. */
export async function checkRandomCopy(copies: Copies, seed: number): Promise<string[]> {
  await loadCodecs()
  const random = seeded(seed)
  const source = new Source(copies, random)
  const [target, partitions] = [`target-${seed}`, 1 + random.below(8)]
  const compaction = { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0.01' }
  const configs = {
    'max.message.bytes': random.pick(['2000', '2000', '1000000']),
    ...(source.isCompacted ? compaction : {}),
  }
  await copies.admin.createTopic(source.name, { partitions: source.partitions, configs })
  await source.visible()
  const writeSome = async () => {
    for (let writes = random.below(8); writes > 0; writes--) await source.write()
  }
  await writeSome()
  const line = `${source.name} ${target} -p ${partitions} --partitioner ${source.partitioner}`
  const events = random.below(4) === 0 ? await disturbedRuns(copies, source, random, line) : []
  if (random.below(3) === 0) {
    await writeSome()
    await source.prepareIncrease()
    await copies.admin.createPartitions(source.name, (source.partitions += 1 + random.below(4)))
    await source.visible()
    events.push('increase')
  }
  await writeSome()
  events.push(...(await disturbedRuns(copies, source, random, line)))
  await source.settled()
  const groups = []
  for (const group of range(1 + random.below(2)).map((index) => `group-${seed}-${index}`)) {
    const read = range(1 + random.below(source.partitions)).map((partition) => {
      const end = (source.history.findLast((record) => record.partition === partition)?.offset ?? -1) + 1
      return random.pick([end, random.below(end + 1)])
    })
    await copies.admin.alterGroupOffsets(
      group,
      read.map((nextOffset, partition) => ({ topic: source.name, partition, nextOffset })),
    )
    groups.push({ group, read })
  }
  const { code, stderr, report } = await copies.copy([line, ...groups.map(({ group }) => `--group ${group}`)].join(' '))
  assert.equal(code, 0, stderr)
  const logs = await copies.logs(target)
  const latest = new Map(source.history.map(({ key, id }) => [String(key), id]))
  checkRecords(source, logs, new Set(source.isCompacted ? latest.values() : source.history.map(({ id }) => id)))
  if (!source.isCompacted) assert.equal(report.verifiedRecords, source.history.length)
  assert.deepEqual(await copies.ownConfigs(target), configs)
  for (const [index, group] of groups.entries())
    await checkGroup(copies, source, logs, { ...group, outcome: report.groups[index] })
  if (report.verifiedRecords < source.history.length) events.push('compaction')
  if (report.records > 0 && report.records < report.verifiedRecords) events.push('continuation')
  if (report.abortedRecords > 0) events.push('aborted records')
  if (report.groups.some(({ repeated }) => repeated > 0)) events.push('repetition')
  await Promise.all([source.name, target].map((name) => copies.admin.deleteTopic(name)))
  return events
}
