/** Collects this node's part of a debug bundle. */
import { availableParallelism, totalmem } from 'node:os'
import { metricsText } from '../../../common/metric-families.ts'
import { type NodeReport, withoutUrlSecrets } from '../../../common/node-report.ts'
import { forEachStep, mapSteps } from '../../../common/steps.ts'
import { version } from '../../../common/version.ts'
import { brokerLayers, effectiveBrokerConfigs } from '../../../config/effective.ts'
import { systemVersion } from '../../../platform/system-version.ts'
import type { MetadataRecord } from '../../metadata/records.ts'
import type { Quorum } from '../../quorum/types.ts'
import type { NodeContext } from '../context.ts'

const work = 'collecting a debug bundle'
/** The number of entries at the end of the metadata log that are searched for elections. */
const searchedEntries = 2000
const maxElections = 2000

/** Returns the report as JSON. */
export async function nodeReport(context: NodeContext, quorum: Quorum): Promise<Uint8Array> {
  const { config, settings, view, logger, turns } = context
  const metrics = await turns.complete(work, mapSteps(metricsText(await view.metrics()), String))
  const report: NodeReport = {
    node: describeNode(context, quorum),
    configs: effectiveBrokerConfigs(brokerLayers(quorum.image.configs, settings.nodeId, config)).map(
      ({ name, value, source, isSensitive }) => ({
        name,
        value: value && withoutUrlSecrets(value),
        source,
        isSensitive,
      }),
    ),
    elections: await recentElections(context, quorum),
    metrics: metrics.join(''),
    log: withoutUrlSecrets(logger.control?.recent.text() ?? ''),
  }
  return Buffer.from(JSON.stringify(report))
}

function describeNode({ config, settings, view, clock, logger }: NodeContext, quorum: Quorum) {
  return {
    id: settings.nodeId,
    roles: config['process.roles'],
    time: new Date(clock.now()).toISOString(),
    versions: {
      samsa: version,
      node: process.versions.node,
      system: systemVersion(),
    },
    uptimeSeconds: Math.round(process.uptime()),
    cpus: availableParallelism(),
    memoryBytes: totalmem(),
    logLevel: logger.control?.levels.of('root') ?? null,
    unreadyReason: view.unreadyReason() ?? null,
    quorum: { leaderId: quorum.leader ?? null, epoch: quorum.epoch, ...quorum.status() },
    features: Object.fromEntries(quorum.image.features),
  }
}

async function recentElections({ turns }: NodeContext, quorum: Quorum): Promise<readonly object[]> {
  let elections: object[] = []
  let lastEpoch: number | undefined
  for await (const { offset, epoch, timestamp, records } of quorum.history(quorum.image.endOffset - searchedEntries)) {
    const position = { offset, time: timestamp < 0 ? null : new Date(timestamp).toISOString() }
    if (epoch !== lastEpoch) elections.push({ ...position, kind: 'controllerEpoch', epoch })
    lastEpoch = epoch
    const add = (record: MetadataRecord): void => {
      const election = electionIn(record, quorum)
      if (election !== undefined) elections.push({ ...position, ...election })
    }
    await turns.complete(work, forEachStep(records, add))
    if (elections.length > 2 * maxElections) elections = elections.slice(-maxElections)
  }
  return elections.slice(-maxElections)
}

/** Copies only known fields, because other records of the metadata log contain credentials. */
function electionIn(record: MetadataRecord, { image }: Quorum): object | undefined {
  if (record.type === 'fenceBroker')
    return { kind: record.fenced ? 'fenced' : 'unfenced', broker: record.brokerId, reason: record.reason }
  if (record.type !== 'partitionChange' || record.leader === undefined) return undefined
  const { topicId, partition, leader, election, reason, because } = record
  const topic = image.topicsById.get(topicId)?.name ?? topicId
  return { kind: 'leader', topic, partition, leader, election, reason, because }
}
