/**
 * Reports events inside nodes. Public methods of Samsa's classes are wrapped when the simulator is loaded, and
 * bundle.ts makes the broker import one function from this file. Nodes of an earlier release use their own classes, so
 * they report nothing.
 */
import { poisonReleasedBuffers } from '../../../lib/common/buffer-pool.ts'
import type { NodeId, Offset, ProducerId, TopicPartition } from '../../../lib/common/ids.ts'
import { lastOffsetDelta } from '../../../lib/common/record-batch.ts'
import { FollowerPolls, responseCodec as pollResponses } from '../../../lib/node/broker/leadership/follower-polls.ts'
import { Partition } from '../../../lib/node/broker/partition.ts'
import { ProduceService } from '../../../lib/node/broker/produce/produce.ts'
import { ProducerIds } from '../../../lib/node/broker/produce/producer-ids.ts'
import type { ReplicationService } from '../../../lib/node/broker/replication/replication-service.ts'
import { ServingShard } from '../../../lib/node/broker/shards/serving-shard.ts'
import { writeMarkers as realWriteMarkers } from '../../../lib/node/broker/transactions/write-markers.ts'
import type { Markers } from '../../../lib/node/broker/transactions/types.ts'
import type { StateRequest, StateResponse } from '../../../lib/node/coordinator/share/state/requests.ts'
import type { ControllerRequest } from '../../../lib/node/controller/requests.ts'
import { BrokerRegistration } from '../../../lib/node/membership/broker-registration.ts'
import { ChangeBarrier } from '../../../lib/node/membership/change-barrier.ts'
import { ClusterQuorum } from '../../../lib/node/quorum/quorum.ts'
import type { MetadataImage } from '../../../lib/node/metadata/image.ts'
import { MetadataLoader } from '../../../lib/node/quorum/metadata-loader.ts'
import { RaftSender } from '../../../lib/node/quorum/raft-sender.ts'
import { Dispatcher } from '../../../lib/node/server/network/dispatch.ts'
import { isApiWithin } from '../../../lib/node/server/network/request-scope.ts'
import { PeerRouter } from '../../../lib/node/start/listeners/peer-router.ts'
import { DirectoryCheck } from '../../../lib/node/start/disk/directory-check.ts'
import type { Envelope } from '../../../raft/messages.ts'
import type { Position } from '../../../storage/journal/entry.ts'
import { Journal } from '../../../storage/journal/journal.ts'
import { LogState } from '../../../storage/log/log-state.ts'
import { NodeLogStore } from '../../../storage/store/log-store.ts'
import { StoredLog } from '../../../storage/log/stored-log.ts'
import { StoredMetadata } from '../../../storage/metadata/metadata-store.ts'
import type { SegmentFile } from '../../../storage/segment-files/segment-file.ts'
import { FileCopy } from '../../../storage/drain/file-copy.ts'
import { currentWorld } from '../world/world.ts'
import { UncommittedState } from '../../../lib/node/quorum/uncommitted-state.ts'
import type { MetadataRecord } from '../../../lib/node/metadata/records.ts'

/** Events inside a node. Each is reported while that node's process is the current one. */
export interface Probes {
  storeOpened(store: NodeLogStore, keptLogs: boolean): void
  journalSynced(journal: Journal): void
  batchAppended(log: LogState, batch: Buffer, position: Position, file: SegmentFile | undefined): void
  /** The index now refers to the bytes of `file` from `from` on. */
  batchesDrained(file: SegmentFile, from: number): void
  /** The log was rolled back or truncated. */
  logShortened(log: StoredLog): void
  /** The log is intentionally deleted or reset. */
  logDropped(log: StoredLog): void
  logStartStored(log: StoredLog, start: Offset): void
  /** Compaction replaces batches below `to`. */
  logReplaced(log: StoredLog, to: Offset): void
  /** The node has started replication, or has stopped it if `service` is undefined. */
  replicationServed(service: ReplicationService | undefined): void
  partitionAssigned(partition: Partition): void
  roleChanged(partition: Partition): void
  highWatermarkRaised(partition: Partition, to: Offset): void
  /** A producer or a transaction coordinator is told that everything below `end` is replicated. */
  acknowledged(what: 'batch' | 'marker', topicPartition: TopicPartition, end: Offset): void
  /** A leader has appended a batch that ends at `end`. */
  leaderAppended(partition: Partition, batch: Buffer, end: Offset): void
  markersRequested(markers: Markers): void
  /** The node has started a client's request to a leader or a coordinator. */
  partitionRequestStarted(api: string): void
  /** The share coordinator confirms a write. */
  shareStateWritten(request: StateRequest): void
  /** The node reports to a leader whether it still follows. */
  pollAnswered(): void
  /** A follower has confirmed a leader, which asked for that in the event number `askedAt`. */
  leaderConfirmed(follower: NodeId, askedAt: number): void
  metadataOpened(store: StoredMetadata): void
  raftMessageSent(envelope: Envelope): void
  /** The active controller proposes records, which apply to `image`. */
  recordsProposed(records: readonly MetadataRecord[], image: MetadataImage): void
  metadataReplayed(image: MetadataImage): void
  brokerRegistered(registration: BrokerRegistration): void
  /** A broker may respond to the client of a change, which the metadata below `endOffset` includes. */
  changeReturned(request: ControllerRequest, endOffset: Offset): void
  producerIdIssued(id: ProducerId): void
  /** The node has recorded the current run of another node. */
  peerConnected(id: NodeId): void
}

let listeners: readonly Partial<Probes>[] = []

/** Replaces the listeners of the previous simulation. They are called in this order. */
export function listen(all: readonly Partial<Probes>[]): void {
  listeners = all
}

function report<Name extends keyof Probes>(name: Name, ...args: Parameters<Probes[Name]>): void {
  // The invariants describe nodes, not the commands that open the store of a stopped node.
  if (currentWorld().events.current.name === 'command') return
  for (const listener of listeners) (listener[name] as Method<typeof args, void> | undefined)?.call(listener, ...args)
}

type Method<Args extends unknown[], Result> = (...args: Args) => Result

/** Calls `probe` after each call of a method, unless the method throws. */
function after<Name extends string, Owner extends Record<Name, Method<never[], unknown>>>(
  owner: Owner,
  name: Name,
  probe: (self: Owner, args: Parameters<Owner[Name]>, result: ReturnType<Owner[Name]>) => void,
): void {
  const method = owner[name]
  function probed(this: Owner, ...args: Parameters<Owner[Name]>): unknown {
    const result = method.apply(this, args) as ReturnType<Owner[Name]>
    probe(this, args, result)
    return result
  }
  Object.assign(owner, { [name]: probed })
}

/** Runs `probe` when the promise resolves, before the caller continues. The caller handles rejections. */
function onSuccess<T>(promise: Promise<T>, probe: (value: T) => void): void {
  promise.then(probe, () => undefined)
}

after(NodeLogStore, 'open', (_, __, opening) =>
  onSuccess(opening, ({ logs, keptLogs }) => report('storeOpened', logs, keptLogs)),
)
after(Journal.prototype, 'sync', (journal, _, syncing) => onSuccess(syncing, () => report('journalSynced', journal)))
after(LogState.prototype, 'append', (log, [batch, position, , file]) =>
  report('batchAppended', log, batch, position, file),
)
after(FileCopy.prototype, 'apply', ({ file, startBytes }) => report('batchesDrained', file, startBytes))
after(StoredLog.prototype, 'truncateTo', (log) => report('logShortened', log))
after(StoredLog.prototype, 'rollBackUnstored', (log) => report('logShortened', log))
after(StoredLog.prototype, 'resetTo', (log) => report('logDropped', log))
after(StoredLog.prototype, 'delete', (log) => report('logDropped', log))
after(StoredLog.prototype, 'replace', (log, [, to]) => report('logReplaced', log, to))
after(StoredLog.prototype, 'deleteTo', (log, _, storing) => {
  const { state, logStartOffset } = log
  onSuccess(storing, () => (state.dropped ? undefined : report('logStartStored', log, logStartOffset)))
})
after(Partition.prototype, 'applyMetadata', (partition) => report('partitionAssigned', partition))
after(Partition.prototype, 'roleChanged', (partition) => report('roleChanged', partition))
after(Partition.prototype, 'highWatermarkRaised', (partition, [to]) => report('highWatermarkRaised', partition, to))
after(Partition.prototype, 'append', (partition, [batch], appended) =>
  appended.error === 'NONE' ? report('leaderAppended', partition, batch, appended.endOffset) : undefined,
)
after(ServingShard.prototype, 'handle', (_, [handled], handling) => {
  // Only the share coordinator has requests of this kind.
  const request = handled as StateRequest
  if (request.kind !== 'write') return
  onSuccess(handling as Promise<StateResponse>, ({ error }) =>
    error === 'NONE' ? report('shareStateWritten', request) : undefined,
  )
})
after(Dispatcher.prototype, 'dispatch', (dispatcher, [frame]) => {
  const api = dispatcher.traitsOf(frame)?.schema.name ?? ''
  if (isApiWithin('partitions', api) && !isApiWithin('node', api)) report('partitionRequestStarted', api)
})
after(pollResponses, 'encode', () => report('pollAnswered'))
after(FollowerPolls.prototype, 'ask', (_, [follower], asking) => {
  const askedAt = currentWorld().events.count
  onSuccess(asking, (result) => (result === 'follows' ? report('leaderConfirmed', follower, askedAt) : undefined))
})
after(StoredMetadata, 'open', (_, __, opening) => onSuccess(opening, (store) => report('metadataOpened', store)))
after(RaftSender.prototype, 'send', (_, [envelope]) => report('raftMessageSent', envelope))
after(DirectoryCheck.prototype, 'connected', (_, [peer]) => report('peerConnected', peer.nodeId))
after(PeerRouter.prototype, 'serveReplicas', (_, [service]) =>
  report('replicationServed', service as ReplicationService | undefined),
)
after(ProducerIds.prototype, 'next', (_, __, issuing) => onSuccess(issuing, (id) => report('producerIdIssued', id)))
after(UncommittedState.prototype, 'entries', ({ image }, [records]) => report('recordsProposed', records, image))

after(BrokerRegistration.prototype, 'register', (registration, _, registering) =>
  onSuccess(registering, () => report('brokerRegistered', registration)),
)
const decidedEnds = new WeakMap<ControllerRequest, Offset>()
after(ClusterQuorum.prototype, 'decide', (_, [request], deciding) =>
  onSuccess(deciding, ({ endOffset }) => decidedEnds.set(request, endOffset)),
)
after(ChangeBarrier.prototype, 'forHandlers', (_, __, quorum) =>
  after(quorum, 'request', (___, [request], changing) =>
    onSuccess(changing, () => report('changeReturned', request, decidedEnds.get(request) ?? 0)),
  ),
)

const followed = new WeakSet<MetadataLoader>()
for (const name of ['commitTo', 'install'] as const)
  after(MetadataLoader.prototype, name, (loader) => {
    if (followed.has(loader)) return
    followed.add(loader)
    report('metadataReplayed', loader.image)
    loader.subscribe((_, image) => report('metadataReplayed', image))
  })

poisonReleasedBuffers()

after(ProduceService.prototype, 'produce', (_, [request], producing) =>
  producing.listen((results) => {
    for (const [at, { topicPartition, error, baseOffset }] of results.entries()) {
      const batch = request.partitions[at]?.records
      if (request.acks === -1 && error === 'NONE' && batch !== undefined)
        report('acknowledged', 'batch', topicPartition, baseOffset + lastOffsetDelta(batch) + 1)
    }
  }),
)

export const writeMarkers: typeof realWriteMarkers = (deps, markers) => {
  report('markersRequested', markers)
  const writing = realWriteMarkers(deps, markers)
  // The call appends the markers synchronously, so the log end offsets already include them.
  const ends = markers.partitions.map((partition) => deps.replicas.get(partition)?.replica?.log.logEndOffset ?? 0)
  onSuccess(writing, (results) => {
    for (const [at, { topicPartition, error }] of results.entries())
      if (error === 'NONE') report('acknowledged', 'marker', topicPartition, ends[at] ?? 0)
  })
  return writing
}
