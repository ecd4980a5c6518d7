/**
 * `npm run test:kafka`: runs the same protocol scenarios against one node of Samsa and one of Apache Kafka, and fails
 * on any difference between their responses that docs/reference/kafka-differences.md does not explain.
 */
import { loadCodecs } from '../../../lib/protocol/records/codecs.ts'
import * as api from '../../../lib/protocol/schemas/index.ts'
import { installKafka, startKafka } from '../../bench/apache-kafka.ts'
import { type Cluster, startSamsa } from '../../bench/clusters.ts'
import { until } from '../../support/waiting.ts'
import { allVersions } from './all-versions.ts'
import { compare, type Transcript } from './comparison.ts'
import { explains, explanations } from './explanations.ts'
import { classicGroups, consumerGroups, shareGroups } from './groups.ts'
import { explicitTransactions, idempotence, invalidRecords, records, transactions } from './records.ts'
import { isSuccess, Session } from './session.ts'
import { streamsGroups, streamsTopologies } from './streams-groups.ts'
import { configs, topics } from './topics.ts'

const scenarios = {
  allVersions,
  topics,
  configs,
  records,
  invalidRecords,
  idempotence,
  transactions,
  explicitTransactions,
  classicGroups,
  consumerGroups,
  shareGroups,
  streamsGroups,
  streamsTopologies,
}

/** Internal topics that fit on one node, and groups that do not wait for more members. */
const set = {
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.num.partitions': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'share.coordinator.state.topic.num.partitions': '1',
  'share.coordinator.state.topic.replication.factor': '1',
  'share.coordinator.state.topic.min.isr': '1',
  'group.initial.rebalance.delay.ms': '0',
  'group.streams.initial.rebalance.delay.ms': '0',
  'group.streams.assignment.interval.ms': '0',
  // Samsa's test clusters keep their records, so Kafka must describe the same retention.
  'log.retention.ms': '-1',
  'log.segment.delete.delay.ms': '250',
}

/** Creates the internal topics, and waits until their coordinators have loaded them. */
async function startCoordinators(session: Session): Promise<void> {
  const { topicId } = await session.topic('start')
  const shareState = { groupId: 'start', topics: [{ topicId, partitions: [{ partition: 0, leaderEpoch: 0 }] }] }
  const requests = [
    () => session.request(api.findCoordinator, 6, { key: '', keyType: 0, coordinatorKeys: ['start'] }),
    () => session.request(api.findCoordinator, 6, { key: '', keyType: 1, coordinatorKeys: ['start'] }),
    () => session.request(api.findCoordinator, 6, { key: '', keyType: 2, coordinatorKeys: [`start:${topicId}:0`] }),
    () => session.request(api.describeGroups, 0, { groups: ['start'] }),
    () => session.request(api.initProducerId, 4, { transactionalId: 'start', transactionTimeoutMs: 1000 }),
    () => session.request(api.readShareGroupStateSummary, 0, shareState),
  ]
  for (const request of requests) await until('the coordinators are ready', async () => isSuccess(await request()))
}

async function runScenarios(cluster: Cluster): Promise<Transcript> {
  const session = new Session(cluster.addresses[0] ?? '')
  try {
    await startCoordinators(session)
    for (const [name, scenario] of Object.entries(scenarios)) {
      session.scenario = name
      await scenario(session)
    }
    return session.transcript
  } catch (cause) {
    throw new Error(`The scenario "${session.scenario}" failed on ${cluster.name}.`, { cause })
  } finally {
    session.close()
    await cluster.end()
  }
}

const libs = await installKafka()
if (libs === undefined) {
  console.error('Apache Kafka cannot be started. Install Java 17 or newer, and Maven.')
  process.exit(1)
}
await loadCodecs()
const samsa = await runScenarios(await startSamsa({ name: 'Samsa', nodes: 1, program: 'bin/samsa.cjs', set }))
const kafka = await runScenarios(await startKafka(libs, 1, set))

const differences = compare(samsa, kafka)
const unexplained = differences.filter((difference) => !explanations.some((entry) => explains(entry, difference)))
for (const difference of unexplained) {
  const { step, field, samsa: ours = 'missing', kafka: theirs = 'missing' } = difference
  console.log(`Failed: ${step}: ${field} is ${ours} in Samsa, but ${theirs} in Kafka`)
}
let obsolete = 0
for (const explanation of explanations) {
  const count = differences.filter((difference) => explains(explanation, difference)).length
  if (count === 0) obsolete++
  console.log(
    count === 0
      ? `Failed: no difference matches ${explanation.step} ${explanation.field}; remove the explanation`
      : `Explained by "${explanation.row}": ${count} fields`,
  )
}
const failedSteps = new Set(unexplained.map(({ step }) => step)).size
console.log(`Responses: ${samsa.size - failedSteps} passed, ${failedSteps + obsolete} failed`)
process.exitCode = failedSteps + obsolete === 0 ? 0 : 1
