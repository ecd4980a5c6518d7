/** Runs the protocol scenarios against one node, and collects its responses. */
import { loadCodecs } from '../../../lib/protocol/records/codecs.ts'
import * as api from '../../../lib/protocol/schemas/index.ts'
import { type Cluster, startSamsa } from '../../bench/clusters.ts'
import { until } from '../../support/waiting.ts'
import { patientDetectors } from '../../support/failure-detectors.ts'
import { allVersions } from './all-versions.ts'
import type { Transcript } from './comparison.ts'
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
export const configsOfBoth = {
  ...patientDetectors,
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

/** Runs all scenarios against a new cluster, and then stops the cluster. */
export async function runScenarios(cluster: Cluster): Promise<Transcript> {
  await loadCodecs()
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

/** Returns the responses of the build in dist/. */
export const responsesOfSamsa = async (): Promise<Transcript> =>
  runScenarios(await startSamsa({ name: 'Samsa', nodes: 1, program: 'bin/samsa.cjs', set: configsOfBoth }))
