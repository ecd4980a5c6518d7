/**
 * Registration, heartbeats and fencing of brokers. A broker is fenced when it registers, and unfenced by the first
 * heartbeat that shows that it has replayed its own registration. It is fenced again when its session expires, at its
 * own request, or when it shuts down.
 */
import { ApiError } from '../../common/errors.ts'
import type { BrokerEpoch, NodeId } from '../../common/ids.ts'
import { maintenanceConfig } from '../../common/maintenance.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import type { BrokerImage, MetadataImage } from '../metadata/image.ts'
import type { FencingReason, MetadataRecord } from '../metadata/records.ts'
import { cordonConfig, isCordoned, nodesInMaintenance } from './broker-state.ts'
import { type Decision, type DecisionInputs, maxAtomicRecords } from './decision.ts'
import { leaderAndIsrUpdates, returnedReplicas } from './leader-isr-updates.ts'
import type { ControllerResponses, DecidedRequest } from './requests.ts'
import type { Steps } from '../../common/steps.ts'
import { markReached } from '../../common/mark.ts'

type Registration = Extract<DecidedRequest, { kind: 'registerBroker' }>
type Removal = Extract<DecidedRequest, { kind: 'unregisterBroker' }>
/** A broker's heartbeat. */
export type Heartbeat = Extract<DecidedRequest, { kind: 'brokerHeartbeat' }>
type Fencing = Extract<DecidedRequest, { kind: 'fenceBroker' }>

/** Returns the broker with the given id and epoch. Throws ApiError BROKER_ID_NOT_REGISTERED or STALE_BROKER_EPOCH. */
export function registeredBroker(image: MetadataImage, brokerId: NodeId, brokerEpoch: BrokerEpoch): BrokerImage {
  const broker = image.brokers.get(brokerId)
  if (broker === undefined)
    throw new ApiError('BROKER_ID_NOT_REGISTERED', `Broker ID ${brokerId} is not currently registered`)
  if (broker.brokerEpoch !== brokerEpoch)
    throw new ApiError('STALE_BROKER_EPOCH', `Broker ${brokerId} has epoch ${broker.brokerEpoch}, not ${brokerEpoch}`)
  return broker
}

/**
 * Registers an incarnation of a broker. Repeating a registration has no effect. The broker epoch is the offset of the
 * registration record. A new incarnation replaces the previous one only if the previous one is dead: either its session
 * has expired, or it is disconnected and the new incarnation has the same data directory, which only one process can
 * open. The broker is removed from every ISR, and also from every ELR if it has lost data. Throws ApiError
 * DUPLICATE_BROKER_REGISTRATION.
 */
export function* registerBroker(
  image: MetadataImage,
  { kind: _, keptLogs, isOutdated, returned = [], ...registration }: Registration,
  { session, config }: DecisionInputs,
): Steps<Decision<ControllerResponses['registerBroker']>> {
  const { brokerId, incarnationId, directoryId } = registration
  const previous = image.brokers.get(brokerId)
  if (previous?.incarnationId === incarnationId)
    return { records: [], atomic: true, response: { brokerEpoch: previous.brokerEpoch } }
  if (previous !== undefined) {
    const state = session(previous)
    if (state === 'connected' || (state === 'disconnected' && previous.directoryId !== directoryId)) {
      const again = state === 'connected' ? '' : ' That broker may have stopped: retry after its session has expired.'
      throw new ApiError(
        'DUPLICATE_BROKER_REGISTRATION',
        `Another broker is registered as ${brokerId} and its session has not expired.${again}`,
      )
    }
  }
  // The previous directory of an unregistered broker is unknown, so its directory is treated as new.
  const isWiped = previous?.directoryId !== directoryId || isOutdated === true
  const isLost = isWiped || !keptLogs ? { isWiped } : undefined
  const reason =
    isOutdated === true ? 'brokerOutdatedDisk' : isLost === undefined ? 'brokerRegistered' : 'brokerLostLog'
  const cause = { reason, because: brokerId } as const
  const records: MetadataRecord[] = [
    ...(yield* leaderAndIsrUpdates({ image, config, changed: { id: brokerId, state: 'fenced' }, cause, isLost })),
    ...returnedReplicas(image, config, brokerId, returned),
    {
      type: 'registerBroker',
      ...registration,
      brokerEpoch: undefined,
      fenced: true,
      isDiskFull: false,
      isShuttingDown: false,
    },
  ]
  const brokerEpoch: BrokerEpoch = Number(image.endOffset)
  return { records, atomic: true, response: { brokerEpoch } }
}

/**
 * Unregisters a broker, even if it is alive. A live broker finds out when its next heartbeat is rejected. Throws
 * ApiError BROKER_ID_NOT_REGISTERED.
 */
export function* unregisterBroker(
  image: MetadataImage,
  { brokerId }: Removal,
  { config }: DecisionInputs,
): Steps<Decision<ControllerResponses['unregisterBroker']>> {
  const broker = image.brokers.get(brokerId)
  if (broker === undefined)
    throw new ApiError('BROKER_ID_NOT_REGISTERED', `Broker ID ${brokerId} is not currently registered`)
  const changed = { id: brokerId, state: 'fenced' } as const
  const records: MetadataRecord[] = [
    ...(yield* leaderAndIsrUpdates({
      image,
      config,
      changed,
      cause: { reason: 'brokerUnregistered', because: brokerId },
    })),
    { type: 'unregisterBroker', brokerId, brokerEpoch: broker.brokerEpoch },
  ]
  // A later broker with the same id must not inherit the cordon.
  if (isCordoned(image, brokerId))
    records.push({
      type: 'config',
      resourceType: 'broker',
      resourceName: String(brokerId),
      name: cordonConfig,
      value: undefined,
    })
  // A node that is gone must not keep other nodes from entering maintenance mode.
  if (nodesInMaintenance(image).includes(brokerId))
    records.push({
      type: 'config',
      resourceType: 'broker',
      resourceName: '',
      name: maintenanceConfig,
      value: undefined,
    })
  return { ...group(records), response: {} }
}

/**
 * Handles a heartbeat, which usually changes nothing.
 *
 * In a controlled shutdown, the broker first hands over its leaderships while it still serves clients. The next
 * heartbeat fences it and allows it to stop. With `wantFence`, the broker is fenced immediately. A broker with a full
 * disk hands over its leaderships and leaves the ISRs that have other members, until it has space again.
 *
 * Throws ApiError BROKER_ID_NOT_REGISTERED or STALE_BROKER_EPOCH.
 */
export function* brokerHeartbeat(
  image: MetadataImage,
  heartbeat: Heartbeat,
  { config }: DecisionInputs,
): Steps<Decision<ControllerResponses['brokerHeartbeat']>> {
  const { brokerId, brokerEpoch, metadataEndOffset, wantFence, wantShutDown } = heartbeat
  const broker = registeredBroker(image, brokerId, brokerEpoch)
  const isCaughtUp = metadataEndOffset > brokerEpoch
  const respond = (
    records: MetadataRecord[],
    isFenced: boolean,
    shouldShutDown: boolean,
  ): Decision<ControllerResponses['brokerHeartbeat']> => ({
    ...group(records),
    response: {
      isFenced,
      isCaughtUp,
      shouldShutDown,
      handoverEndOffset: undefined,
      committedEndOffset: undefined,
      leaseEndOffset: undefined,
    },
  })
  if (wantShutDown) {
    if (broker.fenced) return respond([], true, true)
    const moves = wantFence ? [] : yield* handoverRecords(image, config, broker)
    return moves.length > 0
      ? respond(moves, false, false)
      : respond(yield* fencingRecords(image, config, broker, 'shutDown'), true, true)
  }
  if (wantFence) return respond(broker.fenced ? [] : yield* fencingRecords(image, config, broker, 'asked'), true, false)
  if (broker.fenced && !isCaughtUp) return respond([], true, false)
  return respond(yield* unfencingRecords(image, config, broker, heartbeat.isDiskFull), false, false)
}

/** Whether a heartbeat only renews the session of an unfenced broker, so that `brokerHeartbeat` returns no records. */
export function isRoutineHeartbeat(image: MetadataImage, heartbeat: Heartbeat): boolean {
  const broker = image.brokers.get(heartbeat.brokerId)
  if (broker === undefined || broker.fenced || broker.isShuttingDown) return false
  return !heartbeat.wantFence && !heartbeat.wantShutDown && heartbeat.isDiskFull === broker.isDiskFull
}

/** Fences a broker whose session has expired, unless it has registered again or is fenced already. */
export function* fenceBroker(
  image: MetadataImage,
  { brokerId, brokerEpoch, reason }: Fencing,
  { config }: DecisionInputs,
): Steps<Decision<ControllerResponses['fenceBroker']>> {
  const broker = image.brokers.get(brokerId)
  const records =
    broker?.brokerEpoch === brokerEpoch && !broker.fenced ? yield* fencingRecords(image, config, broker, reason) : []
  return { ...group(records), response: {} }
}

/**
 * Returns the records that fence a broker. The partition changes come first, so if the controller fails partway
 * through, the next controller fences the broker again.
 */
function* fencingRecords(
  image: MetadataImage,
  config: BrokerConfig,
  { brokerId, brokerEpoch, isDiskFull, isShuttingDown }: BrokerImage,
  reason: FencingReason,
): Steps<MetadataRecord[]> {
  markReached('a broker is fenced', brokerId)
  const cause = { reason: reason === 'shutDown' ? 'brokerShuttingDown' : 'brokerFenced', because: brokerId } as const
  // The image has no fencing reasons, so later controllers recognize a shutdown by this flag (`hasShutDown`).
  const state = {
    type: 'brokerState',
    brokerId,
    brokerEpoch,
    isDiskFull,
    isShuttingDown: reason === 'shutDown',
  } as const
  return [
    ...(yield* leaderAndIsrUpdates({ image, config, changed: { id: brokerId, state: 'fenced' }, cause })),
    ...(state.isShuttingDown === isShuttingDown ? [] : [state]),
    { type: 'fenceBroker', brokerId, brokerEpoch, fenced: true, reason },
  ]
}

/**
 * Returns the records that move leadership away from a broker in controlled shutdown, or none if it has nothing to hand
 * over. The broker stays in its ISRs, because it is still alive.
 */
function* handoverRecords(
  image: MetadataImage,
  config: BrokerConfig,
  { brokerId, brokerEpoch, isShuttingDown, isDiskFull }: BrokerImage,
): Steps<MetadataRecord[]> {
  const cause = { reason: 'brokerShuttingDown', because: brokerId } as const
  const moves = yield* leaderAndIsrUpdates({ image, config, changed: { id: brokerId, state: 'shuttingDown' }, cause })
  return moves.length === 0 || isShuttingDown
    ? moves
    : [{ type: 'brokerState', brokerId, brokerEpoch, isDiskFull, isShuttingDown: true }, ...moves]
}

/**
 * Returns the records that unfence a live broker and update its disk state. The broker records come first, because a
 * fenced broker must not lead. If the controller fails partway through, the next controller completes the partition
 * changes (`activationRecords`).
 */
function* unfencingRecords(
  image: MetadataImage,
  config: BrokerConfig,
  broker: BrokerImage,
  isDiskFull: boolean,
): Steps<MetadataRecord[]> {
  const { brokerId, brokerEpoch } = broker
  const records: MetadataRecord[] = []
  if (broker.isDiskFull !== isDiskFull || broker.isShuttingDown)
    records.push({ type: 'brokerState', brokerId, brokerEpoch, isDiskFull, isShuttingDown: false })
  if (broker.fenced) records.push({ type: 'fenceBroker', brokerId, brokerEpoch, fenced: false, reason: undefined })
  if (records.length === 0) return records
  const cause = { reason: isDiskFull ? 'brokerDiskFull' : 'brokerReturned', because: brokerId } as const
  return [
    ...records,
    ...(yield* leaderAndIsrUpdates({
      image,
      config,
      changed: { id: brokerId, state: isDiskFull ? 'diskFull' : 'active' },
      cause,
    })),
  ]
}

/**
 * Marks the records to be written atomically, unless there are too many. They are also safe to write in several
 * entries.
 */
function group(records: MetadataRecord[]): { readonly records: MetadataRecord[]; readonly atomic: boolean } {
  return { records, atomic: records.length <= maxAtomicRecords }
}
