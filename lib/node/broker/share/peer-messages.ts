/**
 * The calls that brokers make to each other for share groups, and their encoding. A message holds a list of calls in
 * Kafka's protocol encoding, which lets later releases add tagged fields.
 */
import { errorCode, errorName } from '../../../common/errors.ts'
import type { TopicPartition } from '../../../common/ids.ts'
import type { DeliveryActivity } from '../../../common/share-groups.ts'
import { stateOperations, type StateRequest, type StateResponse } from '../../coordinator/share/state/requests.ts'
import { noState, type ShareKey, type ShareState } from '../../coordinator/share/state/share-state.ts'
import { codec } from '../../../protocol/codec.ts'
import { encodePrefixed } from '../../../protocol/prefixed-message.ts'
import { DecodeError, Reader } from '../../../protocol/reader.ts'
import { array, bytes, type Decoded, type Fields, int16, int32, int64, int8 } from '../../../protocol/schema.ts'
import { message, type MessageSchema, string, uuid } from '../../../protocol/schema.ts'
import { deliveryActivity, stateBatches, unacceptedCounts } from '../../../protocol/schemas/share-fields.ts'
import type { Payload } from '../../rpc/types.ts'
import { stateOf } from './state-format.ts'

/** A call to the leader of a partition, to describe a share partition or to append a batch of dead letters. */
export type LeaderCall =
  | { readonly kind: 'inspect'; readonly key: ShareKey; readonly stored: ShareState }
  | { readonly kind: 'append'; readonly key: TopicPartition; readonly batch: Buffer }

/** A call to a share coordinator or to the leader of a partition. */
export type ShareCall = StateRequest | LeaderCall

/** The result of any call. Only `inspect` sets the lag and the activity. */
export interface CallResult extends StateResponse {
  readonly lag: number
  readonly activity: DeliveryActivity | undefined
}

/** The result of a call that has nothing to return. */
export const emptyResult: CallResult = { error: 'NONE', state: noState, lag: -1, activity: undefined }

/** The kinds of calls. The index is sent, so new kinds must be added at the end. */
const kinds = [...stateOperations, 'inspect', 'append'] as const
const version = 0

const stateFields = {
  stateEpoch: int32('0+'),
  leaderEpoch: int32('0+'),
  startOffset: int64('0+'),
  stateBatches,
  ...unacceptedCounts(0),
} as const

const callsMessage = message('ShareCalls', '0', '0+', {
  calls: array('0+', {
    kind: int8('0+'),
    groupId: string('0+', { default: '' }),
    topicId: uuid('0+'),
    partition: int32('0+'),
    batch: bytes('0+'),
    ...stateFields,
  }),
})

const resultsMessage = message('ShareResults', '0', '0+', {
  results: array('0+', {
    errorCode: int16('0+'),
    lag: int64('0+'),
    ...stateFields,
    activity: deliveryActivity,
  }),
})

export function encodeCalls(calls: readonly ShareCall[]): Payload {
  const encoded = calls.map((call) => ({
    ...call.key,
    ...('state' in call ? call.state : 'stored' in call ? call.stored : noState),
    kind: kinds.indexOf(call.kind),
    batch: call.kind === 'append' ? call.batch : [],
  }))
  return { header: encodePrefixed(version, callsMessage, version, { calls: encoded }), attachments: [] }
}

/** Decodes a request. Throws DecodeError if it is invalid or has a call from a later release. */
export function decodeCalls(payload: Payload): readonly ShareCall[] {
  return decode(callsMessage, payload).calls.map((call): ShareCall => {
    const { groupId, topicId, partition } = call
    const kind = kinds[call.kind]
    if (kind === undefined) throw new DecodeError(`unknown call ${call.kind} for share groups`)
    if (kind === 'inspect') return { kind, key: { groupId, topicId, partition }, stored: stateOf(call) }
    // The log keeps the batch, so it must not share memory with the message.
    if (kind === 'append') return { kind, key: { topicId, partition }, batch: Buffer.from(call.batch) }
    return { kind, key: { groupId, topicId, partition }, state: stateOf(call) }
  })
}

export function encodeResults(results: readonly CallResult[]): Payload {
  const encoded = results.map(({ error, state, lag, activity }) => ({
    errorCode: errorCode(error),
    lag,
    ...state,
    activity: activity === undefined ? [] : [activity],
  }))
  return { header: encodePrefixed(version, resultsMessage, version, { results: encoded }), attachments: [] }
}

/** Decodes the results of `count` calls. Throws DecodeError. */
export function decodeResults(payload: Payload, count: number): readonly CallResult[] {
  const { results } = decode(resultsMessage, payload)
  if (results.length !== count) throw new DecodeError(`${results.length} results for ${count} calls`)
  return results.map((result) => {
    const { lag, activity } = result
    return { error: errorName(result.errorCode), state: stateOf(result), lag, activity: activity[0] }
  })
}

function decode<F extends Fields>(schema: MessageSchema<F>, { header }: Payload): Decoded<F> {
  const reader = new Reader(Buffer.from(header.buffer, header.byteOffset, header.length))
  if (reader.int16() !== version) throw new DecodeError(`unknown version of ${schema.name}`)
  return codec(schema, version).decode(reader)
}
