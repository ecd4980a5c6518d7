/** Encodes and decodes requests to the active controller, and their outcomes. */
import { assert } from '../../common/assert.ts'
import { ApiError, type ErrorName } from '../../common/errors.ts'
import type { Epoch, Millis, Offset } from '../../common/ids.ts'
import {
  bool,
  boxedList,
  message,
  oneOf,
  optional,
  sint32,
  text,
  type Type,
  uint32,
  uint64,
} from '../../common/message.ts'
import { type Access, accessType } from '../controller/change-access.ts'
import { itemErrorType } from '../controller/item-error.ts'
import { controllerApis, type ControllerRequest, type ControllerResponses } from '../controller/requests.ts'
import { MalformedMessageError, messageCodec } from '../rpc/message-codec.ts'
import type { RunningLease } from '../liveness/lease-ends.ts'
import type { History } from './fork-proof.ts'
import { lineageEpochs } from './raft-codec.ts'
import type { Steps } from '../../common/steps.ts'
import type { ClientChange } from '../controller/client-changes.ts'

type Kind = ControllerRequest['kind']

/** A client's change, which only the controller of `epoch` may decide. */
export interface AddressedChange extends ClientChange {
  readonly epoch: Epoch
  /** Set if a revocation can concern the change. */
  readonly access?: Access | undefined
}

/** The outcome of a request at the node that received it. */
export type RequestOutcome<K extends Kind = Kind> =
  | {
      readonly kind: 'answered'
      readonly response: ControllerResponses[K]
      readonly endOffset: Offset
      /** The leases that a revocation must outlast. Earlier releases omit them. */
      readonly leases?: readonly RunningLease[] | undefined
    }
  /** The whole request was rejected, based on the metadata below `endOffset`. */
  | { readonly kind: 'refused'; readonly error: ApiError; readonly endOffset: Offset }
  /** The node is not the addressed controller, and has ignored the request. It may be active in another `epoch`. */
  | { readonly kind: 'notActive'; readonly epoch?: Epoch }
  /** The node has lost leadership: the change may or may not be committed. */
  | { readonly kind: 'unknown' }

/** Creates the outcome for a request that is rejected regardless of the metadata. */
export function refused(error: ErrorName, why: string): Extract<RequestOutcome, { kind: 'refused' }> {
  return { kind: 'refused', error: new ApiError(error, why), endOffset: 0 }
}

/** All kinds of requests. */
export const requestKinds = Object.keys(controllerApis) as readonly Kind[]

const bodies = Object.fromEntries(
  requestKinds.map((kind) => [kind, [controllerApis[kind].number, controllerApis[kind].request]] as const),
)

export const requestCodec = messageCodec(
  message({
    /** How long the sender waits. A request that is not processed by then may be dropped. */
    timeoutMs: [1, uint32],
    /**
     * Identifies the request within the sending process, and is the same in all its retries. Earlier releases omit it.
     */
    number: [2, optional(uint64)],
    /** The latest epochs and the committed end of the sender's metadata log. Earlier releases omit this field. */
    history: [3, optional(message({ epochs: [1, lineageEpochs], committedEnd: [2, uint64] }))],
    /** Set for the change of a client. Earlier releases omit this field. */
    change: [
      4,
      optional(
        message({
          epoch: [1, uint32],
          call: [2, optional(message({ id: [1, text], attempt: [2, uint32] }))],
          access: [3, optional(accessType)],
          isSideEffect: [4, optional(bool)],
        }),
      ),
    ],
    /** The request, or undefined if its kind was added by a later release. */
    request: optional(oneOf('kind', bodies) as Type<ControllerRequest>),
  }),
)

/** Encodes a request, its timeout, its number, and the sender's history. */
export function encodeRequest(
  request: ControllerRequest,
  timeoutMs: Millis,
  number?: number,
  history?: History,
  addressed?: AddressedChange,
): Uint8Array {
  const change = addressed && {
    epoch: addressed.epoch,
    call: addressed.call,
    access: addressed.access,
    isSideEffect: addressed.isSideEffect,
  }
  return requestCodec.encode({ timeoutMs: Math.ceil(timeoutMs), number, history, change, request })
}

/** Decodes a request; undefined if this release does not know its kind. Throws MalformedMessageError. */
export function decodeRequest(bytes: Uint8Array): {
  readonly request: ControllerRequest | undefined
  readonly timeoutMs: Millis
  readonly number: number | undefined
  readonly history: History | undefined
  readonly change: AddressedChange | undefined
} {
  return requestCodec.decode(bytes)
}

const nothing = message({})

/** The fields of an outcome that has no response. Exactly one of the optional fields is set. */
const otherOutcome = {
  /** The sender replays the metadata log up to this offset before it responds to its own client. */
  endOffset: [1, uint64],
  refused: [2, optional(itemErrorType)],
  notActive: [3, optional(message({ epoch: [1, uint32] }))],
  unknown: [4, optional(nothing)],
} as const
const otherOutcomeCodec = messageCodec(message(otherOutcome))
const none = { endOffset: 0, refused: undefined, notActive: undefined, unknown: undefined }

const leasesField = [1000, optional(boxedList(message({ brokerId: [1, sint32], leftMs: [2, uint64] })))] as const

/** Creates the codec for the outcomes of one kind of request, including its response. */
function makeOutcomeCodec(kind: Kind) {
  const { number, response } = controllerApis[kind]
  return messageCodec(message({ ...otherOutcome, response: [number, optional<object>(response)], leases: leasesField }))
}
export const outcomeCodecs = new Map(requestKinds.map((kind) => [kind, makeOutcomeCodec(kind)]))

function outcomeCodec(kind: Kind | undefined) {
  const codec = kind === undefined ? undefined : outcomeCodecs.get(kind)
  assert(codec !== undefined, 'a response must belong to a known kind of request')
  return codec
}

function answeredFields({ endOffset, response, leases }: Extract<RequestOutcome, { kind: 'answered' }>) {
  return { ...none, endOffset, response, leases }
}

/** Encodes the outcome of a request of `kind`. */
export function encodeOutcome(kind: Kind | undefined, outcome: RequestOutcome): Uint8Array {
  switch (outcome.kind) {
    case 'answered':
      return outcomeCodec(kind).encode(answeredFields(outcome))
    case 'refused': {
      const { error, message: why } = outcome.error
      return otherOutcomeCodec.encode({ ...none, endOffset: outcome.endOffset, refused: { error, message: why } })
    }
    case 'notActive':
      return otherOutcomeCodec.encode({ ...none, notActive: { epoch: outcome.epoch ?? 0 } })
    case 'unknown':
      return otherOutcomeCodec.encode({ ...none, unknown: {} })
  }
}

/** Like `encodeOutcome`, in steps. */
export function* encodeOutcomeInSteps(kind: Kind, outcome: RequestOutcome): Steps<Uint8Array> {
  if (outcome.kind !== 'answered') return encodeOutcome(kind, outcome)
  return yield* outcomeCodec(kind).encodeInSteps(answeredFields(outcome))
}

/**
 * Decodes the outcome of a request of `kind`. Throws MalformedMessageError if the bytes are invalid or contain the
 * response to another kind of request.
 */
export function decodeOutcome<K extends Kind>(kind: K, bytes: Uint8Array): RequestOutcome<K> {
  const { endOffset, refused: why, notActive, unknown, response, leases } = outcomeCodec(kind).decode(bytes)
  // TypeScript cannot correlate a request kind with the type that its codec decodes.
  if (response !== undefined)
    return { kind: 'answered', response: response as ControllerResponses[K], endOffset, ...(leases && { leases }) }
  if (why !== undefined) return { kind: 'refused', error: new ApiError(why.error, why.message), endOffset }
  if (notActive !== undefined) return { kind: 'notActive', ...(notActive.epoch > 0 && notActive) }
  if (unknown !== undefined) return { kind: 'unknown' }
  throw new MalformedMessageError(`not a response to ${kind}`)
}
