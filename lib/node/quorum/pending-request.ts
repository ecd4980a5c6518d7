/** The state of a request to the active controller between its attempts. */
import type { Epoch, Millis } from '../../common/ids.ts'
import type { ControllerRequest } from '../controller/requests.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { AddressedChange } from './controller-codec.ts'
import { mayChangeMetadata } from './request-kinds.ts'
import type { ChangeOrigin } from './types.ts'

/** A request that has no response yet. */
export interface PendingRequest<R extends ControllerRequest> {
  request: R
  /** The earlier attempts whose outcome is unknown. */
  readonly earlier: R[]
  /** The request number, which is the same in all attempts. Undefined if a duplicate is harmless. */
  readonly number: number | undefined
  readonly origin: ChangeOrigin | undefined
  /** The highest epoch that a controller has named. A node that needs a detour does not learn it from Raft. */
  namedEpoch: Epoch
  readonly deadline: Millis
  readonly before: MetadataImage
  /** True if an earlier attempt may have taken effect. */
  mayHaveApplied: boolean
  /** The reason why the last attempt failed. */
  why: string | undefined
  /** True once a detour has the outcome. Another attempt could then undo later changes. */
  isFinished: boolean
}

/** Addresses a client's change to the newest known controller. Returns undefined for any other request. */
export function addressOf(
  { request, origin, namedEpoch }: PendingRequest<ControllerRequest>,
  localEpoch: Epoch,
): AddressedChange | undefined {
  if (origin === undefined || !mayChangeMetadata(request)) return undefined
  return { epoch: Math.max(localEpoch, namedEpoch), call: origin.call }
}
