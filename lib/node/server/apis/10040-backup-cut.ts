/**
 * BackupCut (10040), version 0, a Samsa extension. Like the other backup APIs, it needs the Alter permission on the
 * cluster, and ignores the ACLs of topics and groups, so that a backup is never silently incomplete.
 */
import { ApiError, errorCode } from '../../../common/errors.ts'
import type { ResponseOf } from '../../../protocol/schema.ts'
import { backupCut, cutSteps } from '../../../protocol/schemas/10040-backup-cut.ts'
import type { BrokerCut } from '../../broker/backup/broker-cut.ts'
import type { PartitionCut } from '../../broker/backup/partition-cut.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { callerOf } from './shared/groups.ts'
import { mapInSlices } from './shared/in-slices.ts'

type Response = ResponseOf<typeof backupCut>
type GroupOffset = Response['offsets'][number]

export function backupCutApi(services: Services): ApiHandler {
  const { broker } = services
  return defineApi({
    schema: backupCut,
    async handle(request, context) {
      requireCluster(context, 'alter')
      const step = cutSteps[request.step]
      if (step === undefined) throw new ApiError('INVALID_REQUEST', `unknown step ${request.step}`)
      const cut = step === 'begin' ? broker.backups.begin(context.signal) : broker.backups.cutOf(context.signal)
      switch (step) {
        case 'begin':
          return begin(services, cut)
        case 'pause':
          return cut.pause(request.pauseLimitMs).then(() => ({ errorCode: 0 }))
        case 'groups':
          return { errorCode: 0, offsets: await consumerOffsets(services, cut, context) }
        case 'partitions':
          return { errorCode: 0, partitions: described(cut.cutTopics(new Set(request.topicIds))) }
        case 'finish':
          return cut.finish().then(() => ({ errorCode: 0 }))
      }
    },
    errorResponse: (_, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage }),
  })
}

async function begin(services: Services, cut: BrokerCut): Promise<Omit<Response, 'throttleTimeMs' | 'errorMessage'>> {
  // Fail early if a follower is unresponsive. Transaction markers could not be replicated, so the `pause` step would
  // delay commits in vain.
  await cut.confirmLeadership()
  const offsets = await shareOffsets(services, cut)
  await cut.omitStuckCommits()
  return { errorCode: 0, partitions: described(cut.coordinated), offsets }
}

function described(cuts: readonly PartitionCut[]): Response['partitions'] {
  return cuts.map(({ partition: { topicPartition, sizeBytes }, startOffset, stableOffset, endOffset }) => ({
    topicId: topicPartition.topicId,
    partition: topicPartition.partition,
    startOffset,
    stableOffset,
    endOffset,
    sizeBytes,
  }))
}

async function consumerOffsets(
  { broker, random, turns }: Services,
  cut: BrokerCut,
  context: RequestContext,
): Promise<readonly GroupOffset[]> {
  cut.requireCoordinators()
  const caller = { ...callerOf(context, random), mayDescribe: undefined }
  const groups = (await broker.groups.list()).groups.filter(({ type }) => type !== 'share')
  const offsetsOf = async (groupId: string): Promise<readonly GroupOffset[]> => {
    const all = { memberId: null, memberEpoch: -1, topics: undefined, requireStable: false }
    const request = { kind: 'offsetFetch', groupId, ...all } as const
    const { error, topics } = await broker.groups.handle('offsetFetch', request, caller, context.signal)
    if (error !== 'NONE') throw new ApiError(error, `the offsets of group "${groupId}" are not available`)
    return topics.flatMap(({ topic, partitions }) =>
      partitions.map(({ partition, offset, metadata }) => ({ groupId, topic, partition, offset, metadata })),
    )
  }
  const reads = await mapInSlices(turns, backupCut, groups, ({ groupId }) => offsetsOf(groupId))
  return reads.flat().filter(({ offset }) => offset >= 0)
}

async function shareOffsets({ broker, quorum, turns }: Services, cut: BrokerCut): Promise<GroupOffset[]> {
  cut.requireCoordinators()
  const offsets: GroupOffset[] = []
  const groups = (await broker.groups.list()).groups.filter(({ type }) => type === 'share')
  // The reads run concurrently, because each one waits for some seconds if its state is offline.
  await mapInSlices(turns, backupCut, groups, async ({ groupId }) => {
    const { statePartitions = [], addedPartitions = [] } = await broker.share.groups.partitionsOf(groupId)
    const reads = statePartitions.flatMap(({ topicId, partitions }) => {
      const topic = quorum.image.topicsById.get(topicId)?.name
      if (topic === undefined) return []
      const added = new Set(addedPartitions.find((entry) => entry.topicId === topicId)?.partitions)
      return partitions.map(async (partition) => {
        const initial = added.has(partition) ? 0 : -1
        const { error, state } = await broker.share.groups.describeOffsets(groupId, { topicId, partition }, initial)
        if (error !== 'NONE') cut.omitGroup(groupId)
        else if (state.startOffset >= 0)
          offsets.push({ groupId, topic, partition, offset: state.startOffset, metadata: '' })
      })
    })
    await Promise.all(reads)
  })
  return offsets
}
