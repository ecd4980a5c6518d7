/**
 * Sends mutated frames of every API and version to a real node. The node must survive, keep its memory bounded, never
 * block its event loop for long, and still serve a real client afterwards.
 */
import { join } from 'node:path'
import { Admin, Producer, stringSerializers } from '@platformatic/kafka'
import type { Test } from 'tap'
import { errorCode } from '../../lib/common/errors.ts'
import { rewriteCrc, setCodec } from '../../lib/common/record-batch.ts'
import { produce } from '../../lib/protocol/schemas/00-produce.ts'
import { apiVersions } from '../../lib/protocol/schemas/18-api-versions.ts'
import { deleteTopics } from '../../lib/protocol/schemas/20-delete-topics.ts'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { codecNumber, loadCodecs } from '../../lib/protocol/records/codecs.ts'
import { retainedMegabytes, retainedMemoryArgs } from '../support/retained-memory.ts'
import { removeFolder, startNodeProcess, temporaryFolder } from '../support/node-process.ts'
import { rounds, seeded, type Seeded } from '../support/seed.ts'
import { ResponseError, createTopic, readPartition, startOffset } from '../support/topics.ts'
import { within } from '../support/waiting.ts'
import { Wire } from '../support/wire.ts'
import { Lane } from './lane.ts'
import { mutate } from './mutate.ts'
import { everyVersion, type ExistingTopics, validFrame } from './valid-requests.ts'
import { startTurnMeter } from '../support/counting/turn-meter.ts'

const frames = rounds(50_000)
const lanes = 32
/** The limit for the live heap at any time, and for the heap and the buffers at the end. */
const memoryLimitMegabytes = 128

const versions = everyVersion()

interface Tally {
  sent: number
  closed: number
  answered: number
  stalled: number
  /** Topics that a mutated frame may really have deleted, since one bit flip turns DeleteRecords into DeleteTopics. */
  readonly deletions: Set<string>
}

/** Records the topics in a frame if it is a DeleteTopics request. */
function noteDeletions({ bytes }: { readonly bytes: Buffer }, existing: ExistingTopics, deletions: Set<string>): void {
  if (bytes.length < 6 || bytes.readInt16BE(4) !== deleteTopics.key) return
  existing.topics.forEach((topic, index) => {
    if (bytes.includes(topic) || bytes.includes(Buffer.from(existing.topicIds[index] ?? '', 'base64url')))
      deletions.add(topic)
  })
}

/** Sends mutated frames, occasionally pipelined, until the total is reached. */
async function sendFrames(
  port: number,
  existing: ExistingTopics,
  random: Seeded,
  tally: Tally,
  isAlive: () => boolean,
): Promise<void> {
  const lane = new Lane(port)
  while (tally.sent < frames && isAlive()) {
    const count = random.below(8) === 0 ? 1 + random.below(6) : 1
    const mutated = Array.from({ length: count }, (_, index) => {
      const { api, version } = random.pick(versions)
      return mutate(validFrame(api, version, index, existing, random), random)
    })
    tally.sent += count
    for (const frame of mutated) noteDeletions(frame, existing, tally.deletions)
    try {
      tally[await lane.send(mutated)]++
    } catch (error) {
      if (isAlive()) throw error
    }
  }
  lane.close()
}

/** Sends every API and version first, so that code generation on first use is not included in the measurements. */
async function warmUp(port: number, existing: ExistingTopics): Promise<void> {
  const lane = new Lane(port)
  for (let round = 0; round < 5; round++) {
    for (const { api, version } of versions)
      await lane.send([{ bytes: validFrame(api, version, 0, existing, seeded(round)), hasWrongLength: false }])
  }
  lane.close()
}

/**
 * Triggers a zlib error during warm-up. To format the first stack trace, V8 computes the line positions of Samsa's
 * largest file, which takes about half of the benchmark's limit. Later errors do not pay that cost.
 */
async function sendBrokenGzip(wire: Wire, topic: string): Promise<void> {
  const records = buildBatch([{ value: Buffer.from('not compressed'), timestamp: Date.now() }])
  setCodec(records, codecNumber('gzip'))
  rewriteCrc(records)
  const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }]
  await wire.request(produce, 9, { transactionalId: null, acks: 1, timeoutMs: 10_000, topicData })
}

/** Returns the batches of a partition, or the error that prevented reading them. */
async function wholePartition(wire: Wire, topic: string, partition: number): Promise<readonly Buffer[] | Error> {
  try {
    return await readPartition(wire, topic, partition, await startOffset(wire, topic, partition))
  } catch (error) {
    return error as Error
  }
}

async function worksForRealClient(address: string): Promise<void> {
  const options = { clientId: 'after', bootstrapBrokers: [address], timeout: 60_000 }
  const admin = new Admin(options)
  await admin.createTopics({ topics: ['afterwards'], partitions: 1, replicas: 1 })
  const producer = new Producer({ ...options, serializers: stringSerializers })
  await producer.send({ messages: [{ topic: 'afterwards', key: 'k', value: 'v' }], acks: -1 })
  await producer.close()
  await admin.close()
}

/** Fuzzes a new node, and returns the longest turn of its event loop. */
export async function fuzzNode(t: Test, seed: number, measure: 'operations' | 'times'): Promise<number> {
  await loadCodecs()
  const random = seeded(seed)
  const dataDir = await temporaryFolder()
  const meter = await startTurnMeter(measure)
  const node = await startNodeProcess({
    dataDir: join(dataDir, 'data'),
    set: {
      'auto.create.topics.enable': false,
      'offsets.topic.num.partitions': 5,
      'group.min.session.timeout.ms': 1,
      'group.initial.rebalance.delay.ms': 1,
    },
    ...meter.nodeOptions,
    nodeArgs: [...meter.nodeOptions.nodeArgs, ...retainedMemoryArgs, `--max-old-space-size=${memoryLimitMegabytes}`],
  })
  t.teardown(async () => {
    await node.kill()
    await meter.close()
    await removeFolder(dataDir)
  })
  const wire = await Wire.open(node.port)
  const topics = ['fuzz-a', 'fuzz-b', 'fuzz-compacted']
  const topicIds: string[] = []
  for (const topic of topics) {
    const configs: Record<string, string> = topic === 'fuzz-compacted' ? { 'cleanup.policy': 'compact' } : {}
    topicIds.push((await createTopic(wire, topic, 3, configs)).topicId)
  }
  const existing = { topics, topicIds }
  await warmUp(node.port, existing)
  await sendBrokenGzip(wire, 'fuzz-a')
  meter.watch(node.pid)

  const tally: Tally = { sent: 0, closed: 0, answered: 0, stalled: 0, deletions: new Set() }
  const begun = performance.now()
  let slowestPing = 0
  const isAlive = (): boolean => node.child.ending() === undefined
  let running = true
  const strikes = Array.from({ length: lanes }, (_, index) =>
    sendFrames(node.port, existing, seeded(random.seed + index), tally, isAlive),
  )
  const finished = Promise.all(strikes).finally(() => (running = false))
  const pings = (async () => {
    while (running) {
      const asked = performance.now()
      await within('a response on another connection', wire.request(apiVersions, 0, {}))
      slowestPing = Math.max(slowestPing, performance.now() - asked)
      await new Promise((resolve) => setTimeout(resolve, 20))
    }
  })()
  await Promise.all([finished, pings])

  t.comment(
    `${tally.sent} frames in ${((performance.now() - begun) / 1000).toFixed(1)} s: ${JSON.stringify({ ...tally, deletions: [...tally.deletions] })}, slowest ping ${slowestPing.toFixed(0)} ms`,
  )
  t.equal(node.child.ending(), undefined, `the node is still running ${node.child.stderr().slice(-2000)}`)
  const { longest } = meter.take()
  const megabytes = await retainedMegabytes(node.pid)
  t.ok(megabytes < memoryLimitMegabytes, `memory stays below ${memoryLimitMegabytes} MB (${megabytes.toFixed(0)})`)
  await worksForRealClient(node.address)
  for (const topic of topics) {
    for (let partition = 0; partition < 3; partition++) {
      const batches = await wholePartition(wire, topic, partition)
      const isGone =
        batches instanceof ResponseError &&
        batches.code === errorCode('UNKNOWN_TOPIC_OR_PARTITION') &&
        tally.deletions.has(topic)
      t.ok(
        isGone || Array.isArray(batches),
        `${topic}-${partition} reads back with valid CRCs, unless a frame deleted it: ${Array.isArray(batches) ? batches.length : String(batches)}`,
      )
    }
  }
  wire.close()
  const ending = await node.stop()
  t.equal(ending.code, 0, 'the node shuts down cleanly')
  return longest
}
