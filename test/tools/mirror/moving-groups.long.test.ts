/**
 * Tests that groups keep consuming while they migrate between clusters and mirrors are killed. By default it uses three
 * Samsa clusters; set `MOVE_CLUSTERS` to a space-separated list of addresses to use others.
 */
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { Admin, Consumer, type Position, Producer, text } from '../../../lib/client/index.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { type Child, startChild } from '../../support/children.ts'
import { program } from '../../support/node-process.ts'
import { rounds } from '../../support/seed.ts'
import { until } from '../../support/waiting.ts'

const topic = `moving-${process.pid}`
const partitions = 3
const everywhere = Array.from({ length: partitions }, (_, partition) => ({ topic, partition }))

async function clusters(): Promise<readonly string[]> {
  const given = process.env['MOVE_CLUSTERS']
  if (given !== undefined) return given.split(' ')
  const created = await Promise.all([1, 2, 3].map(() => createCluster()))
  t.teardown(() => Promise.all(created.map((cluster) => cluster.stop())))
  return created.map(({ bootstrap }) => bootstrap)
}

/** Reads the topic in one cluster, to map that cluster's offsets to records. */
class Copy {
  readonly bootstrapServers: string
  readonly admin: Admin
  readonly #consumer: Consumer<Buffer, string>
  readonly #records = Array.from({ length: partitions }, (): { offset: number; value: string | null }[] => [])

  constructor(bootstrapServers: string) {
    this.bootstrapServers = bootstrapServers
    this.admin = new Admin({ bootstrapServers })
    const autoOffsetReset = 'earliest'
    const consumer = new Consumer({ bootstrapServers, isolation: 'read-committed', autoOffsetReset, value: text })
    this.#consumer = consumer
    consumer.assign(everywhere)
    void (async () => {
      for await (const { partition, offset, value } of consumer) this.#records[partition]?.push({ offset, value })
    })()
  }

  /** Returns the value of the next record at this position, or undefined if there is none yet. */
  valueAt({ partition, nextOffset }: Position): string | null | undefined {
    const records = this.#records[partition] ?? []
    return records[records.findLastIndex(({ offset }) => offset < nextOffset) + 1]?.value
  }

  async close(): Promise<void> {
    await Promise.all([this.#consumer.close(), this.admin.close()])
  }
}

/** A consumer group that moves from one cluster to the next. */
class Group {
  /** Number of distinct records that were read. */
  read = 0
  repeated = 0
  readonly #id: string
  readonly #isRead: boolean[] = []
  #consumer: Consumer<Buffer, string> | undefined
  #reading: Promise<void> | undefined

  constructor(id: string) {
    this.#id = id
  }

  start({ bootstrapServers }: Copy): void {
    const consumer = new Consumer({
      bootstrapServers,
      groupId: this.#id,
      topics: [topic],
      autoOffsetReset: 'none',
      isolation: 'read-committed',
      value: text,
    })
    this.#consumer = consumer
    this.#reading = (async () => {
      for await (const { value } of consumer) {
        if (this.#isRead[Number(value)] === true) this.repeated++
        else this.read++
        this.#isRead[Number(value)] = true
      }
    })()
  }

  async stop(): Promise<void> {
    await this.#consumer?.close()
    await this.#reading
  }

  /** Stops in the source, waits until the target's offsets point to the same records, and resumes in the target. */
  async move(from: Copy, to: Copy): Promise<void> {
    await this.stop()
    const left = await from.admin.listGroupOffsets(this.#id)
    await until(
      `the offsets of ${this.#id} are translated`,
      async () => {
        await delay(200)
        const translated = await to.admin.listGroupOffsets(this.#id)
        return left.every((position) => {
          const [next, there] = [
            from.valueAt(position),
            translated.find(({ partition }) => partition === position.partition),
          ]
          return next !== undefined && there !== undefined && to.valueAt(there) === next
        })
      },
      180_000,
    )
    this.start(to)
  }
}

function startMirror(from: Copy, to: Copy): Promise<Child> {
  const between = ['--from', from.bootstrapServers, '--to', to.bootstrapServers]
  const words = ['mirror', ...between, '--topics', topic, '--verbose']
  return startChild(process.execPath, [program, ...words], { stdio: ['ignore', 'pipe', 'pipe'] })
}

t.test('no record is lost, and each migrated consumer group resumes where it left off', async (t) => {
  const copies = (await clusters()).map((address) => new Copy(address))
  const [first, second, third] = copies as [Copy, Copy, Copy]
  await first.admin.createTopic(topic, { partitions })
  const ids = Array.from({ length: rounds(4) }, (_, index) => `${topic}-group-${index}`)
  for (const id of ids)
    await first.admin.alterGroupOffsets(
      id,
      everywhere.map((place) => ({ ...place, nextOffset: 0 })),
    )

  let sent = 0
  let isOver = false
  const producer = new Producer({ bootstrapServers: first.bootstrapServers })
  const sending = (async () => {
    while (!isOver) {
      await producer.send(
        topic,
        Array.from({ length: 50 }, (_, key) => ({ key: String(key), value: String(sent++) })),
      )
      await delay(100)
    }
    await producer.close()
  })()
  const groups = ids.map((id) => new Group(id))
  for (const group of groups) group.start(first)
  const mirrors = [await startMirror(first, second), await startMirror(first, second), await startMirror(second, third)]
  const kill = async (index: number, from: Copy, to: Copy): Promise<void> => {
    mirrors[index]?.process.kill('SIGKILL')
    mirrors[index] = await startMirror(from, to)
  }
  await until('all groups read', () => groups.every(({ read }) => read > 100), 180_000)
  await kill(0, first, second)
  await Promise.all(groups.map((group) => group.move(first, second)))
  await kill(2, second, third)
  await Promise.all(groups.map((group) => group.move(second, third)))
  isOver = true
  await sending
  try {
    await until('all groups have read everything', () => groups.every(({ read }) => read === sent), 90_000)
  } catch {
    t.comment(mirrors.map((mirror) => mirror.stderr()).join('\n---\n'))
  }
  t.strictSame(
    groups.map(({ read }) => sent - read),
    groups.map(() => 0),
    `none of ${sent} records is missing`,
  )
  t.strictSame(
    groups.map(({ repeated }) => repeated),
    groups.map(() => 0),
    'none is read twice',
  )
  await Promise.all([...groups.map((group) => group.stop()), ...copies.map((copy) => copy.close())])
  for (const mirror of mirrors) mirror.process.kill('SIGTERM')
  for (const mirror of mirrors) t.equal((await mirror.ended).code, 0, mirror.stderr())
})
