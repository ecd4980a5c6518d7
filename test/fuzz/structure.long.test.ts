/**
 * Sends requests of every API and version that are invalid but have valid lengths and checksums to a node with metrics,
 * auditing and quotas enabled. The node must survive, and a concurrent healthy client must be unaffected.
 */
import t from 'tap'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { apis, ownApis } from '../../lib/protocol/apis.ts'
import { batchOverheadBytes } from '../../lib/common/record-batch.ts'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { loadCodecs } from '../../lib/protocol/records/codecs.ts'
import { offsetCommit } from '../../lib/protocol/schemas/08-offset-commit.ts'
import { alterClientQuotas } from '../../lib/protocol/schemas/49-alter-client-quotas.ts'
import { removeFolder, startNodeProcess, temporaryFolder } from '../support/node-process.ts'
import { chooseSeed, rounds, seeded, type Seeded } from '../support/seed.ts'
import { createTopic, fetchOnce, writeBatches } from '../support/topics.ts'
import { until, within } from '../support/waiting.ts'
import { Wire } from '../support/wire.ts'
import { corruptFrame } from './corrupt-requests.ts'
import { Lane } from './lane.ts'
import type { ExistingTopics } from './valid-requests.ts'

const requests = rounds(5000)
const lanes = 32
/** A generous timeout for one request, because the machine may be busy. */
const timeoutMs = 20_000

const versions = [...apis, ...ownApis].flatMap((api) => {
  const { min, max } = api.request.versions
  return Array.from({ length: max - min + 1 }, (_, index) => ({ api, version: min + index }))
})

interface Tally {
  sent: number
  closed: number
  answered: number
  stalled: number
}

async function send(
  port: number,
  existing: ExistingTopics,
  random: Seeded,
  tally: Tally,
  isAlive: () => boolean,
): Promise<void> {
  const lane = new Lane(port, 1000)
  while (tally.sent < requests && isAlive()) {
    // Cycle through the versions, so that all of them are covered.
    const { api, version } = versions[tally.sent++ % versions.length] as (typeof versions)[number]
    try {
      tally[await lane.send([{ bytes: corruptFrame(api, version, existing, random), hasWrongLength: false }])]++
    } catch (error) {
      if (isAlive()) throw error
    }
  }
  lane.close()
}

/** Produces, fetches and commits until it is stopped. Throws on any error or data mismatch. */
async function useNode(port: number, isRunning: () => boolean): Promise<{ rounds: number; slowestMs: number }> {
  const wire = await Wire.open(port)
  await createTopic(wire, 'healthy', 1)
  const commit = async (offset: number): Promise<number | undefined> => {
    const partitions = [{ partitionIndex: 0, committedOffset: offset, committedLeaderEpoch: -1, committedMetadata: '' }]
    const { topics } = await wire.request(offsetCommit, 8, {
      groupId: 'healthy',
      generationIdOrMemberEpoch: -1,
      memberId: '',
      topics: [{ name: 'healthy', partitions }],
    })
    return topics[0]?.partitions[0]?.errorCode
  }
  await until('the group has its coordinator', async () => (await commit(0)) === 0)
  let [rounds, slowestMs] = [0, 0]
  const round = async (): Promise<void> => {
    const batch = buildBatch([{ value: Buffer.from(`record ${rounds}`), timestamp: Date.now() }])
    const offset = await writeBatches(wire, 'healthy', 0, batch)
    const { batches } = await fetchOnce(wire, 'healthy', 0, offset)
    // The leader sets the offset and its epoch.
    if (
      offset !== rounds ||
      !batches[0]?.subarray(batchOverheadBytes + 4).equals(batch.subarray(batchOverheadBytes + 4))
    )
      throw new Error(`record ${rounds} was stored at ${offset}, and read as ${batches[0]?.toString('latin1')}`)
    const error = await commit(offset + 1)
    if (error !== 0) throw new Error(`commit ${rounds}: error ${error}`)
    rounds++
  }
  while (isRunning()) {
    const begun = performance.now()
    await within('a round of the healthy client', round(), timeoutMs)
    slowestMs = Math.max(slowestMs, performance.now() - begun)
  }
  wire.close()
  return { rounds, slowestMs }
}

/** Returns the node's most recent warnings and errors, excluding the audit log. */
function warnings(log: string): string {
  const lines = log.split('\n').filter((line) => /"level":[456]0/.test(line) && !line.includes('"name":"audit"'))
  return lines.slice(-20).join('\n')
}

t.test(`a node survives ${requests} structurally invalid requests`, async (t) => {
  await loadCodecs()
  const random = seeded(chooseSeed())
  const dataDir = await temporaryFolder()
  const node = await startNodeProcess({
    dataDir,
    set: {
      'auto.create.topics.enable': false,
      'offsets.topic.num.partitions': 3,
      'group.initial.rebalance.delay.ms': 1,
      // Request metrics are collected only if the HTTP listener is enabled.
      'samsa.http.listener': `http://127.0.0.1:${await freePort()}`,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
    },
  })
  t.teardown(async () => {
    await node.kill()
    if (!t.passing()) t.comment(warnings(node.child.stdout()))
    await removeFolder(dataDir)
  })
  const wire = await Wire.open(node.port)
  const topics = ['corrupt-a', 'corrupt-b']
  const topicIds = [
    (await createTopic(wire, topics[0] as string, 2)).topicId,
    (await createTopic(wire, topics[1] as string, 2, { 'cleanup.policy': 'compact' })).topicId,
  ]
  // Set a quota that is never reached, because usage is measured only if there is one.
  const { entries } = await wire.request(alterClientQuotas, 1, {
    entries: [
      {
        entity: [{ entityType: 'client-id', entityName: 'fuzz' }],
        ops: ['producer_byte_rate', 'consumer_byte_rate'].map((key) => ({ key, value: 1e12, remove: false })),
      },
    ],
    validateOnly: false,
  })
  t.equal(entries[0]?.errorCode, 0)

  const tally: Tally = { sent: 0, closed: 0, answered: 0, stalled: 0 }
  const isAlive = (): boolean => node.child.ending() === undefined
  let isRunning = true
  const healthy = useNode(node.port, () => isRunning)
  const begun = performance.now()
  const sending = Promise.all(
    Array.from({ length: lanes }, (_, lane) =>
      send(node.port, { topics, topicIds }, seeded(random.seed + lane), tally, isAlive),
    ),
  ).finally(() => (isRunning = false))
  const [{ rounds, slowestMs }] = await Promise.all([healthy, sending])
  t.comment(
    `${JSON.stringify(tally)} in ${((performance.now() - begun) / 1000).toFixed(1)} s; the healthy client: ${rounds} rounds, the slowest took ${slowestMs.toFixed(0)} ms`,
  )
  t.ok(rounds > 0, 'the healthy client was unaffected')
  t.equal(node.child.ending(), undefined, `the node is still running ${node.child.stderr().slice(-2000)}`)
  const unexpected = node.child
    .stdout()
    .split('\n')
    .filter((line) => line.includes('unexpected'))
  t.strictSame(unexpected.slice(0, 5), [], 'nothing failed unexpectedly')
  wire.close()
  t.equal((await node.stop()).code, 0, 'the node shuts down cleanly')
})
