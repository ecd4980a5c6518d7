/**
 * The state against which the active controller decides requests: the metadata image with all earlier decisions
 * applied, including uncommitted ones.
 */
import { assert } from '../../common/assert.ts'
import type { Epoch, Offset, Timestamp } from '../../common/ids.ts'
import { decide } from '../controller/decide.ts'
import type { DecisionInputs } from '../controller/decision.ts'
import type { ControllerResponse, DecidedRequest } from '../controller/requests.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { MetadataRecord } from '../metadata/records.ts'
import { replayInSteps } from '../metadata/replay.ts'
import { encodeInSteps } from './record-codec.ts'
import type { ProposedEntry } from './replica-types.ts'
import type { Steps } from '../../common/steps.ts'
import { type ClientChange, recordsOfChange } from '../controller/client-changes.ts'

/** Entries that are not appended yet. */
export interface PreparedEntries {
  readonly entries: readonly ProposedEntry[]
  /** The state with the entries applied. */
  readonly image: MetadataImage
}

/** A decision whose entries are not appended yet. */
export interface PreparedDecision<R extends DecidedRequest> extends PreparedEntries {
  readonly response: ControllerResponse<R>
  readonly records: readonly MetadataRecord[]
}

/** The number of records per entry when a decision may be split. Nodes apply each entry as soon as it is committed. */
const recordsPerEntry = 1000

/** The indexes at which records may be split into several entries. */
type Splits = readonly number[] | 'anywhere'

function* groupsOf(records: readonly MetadataRecord[], splits: Splits): Generator<readonly MetadataRecord[]> {
  if (splits === 'anywhere') {
    for (let start = 0; start < records.length; start += recordsPerEntry)
      yield records.slice(start, start + recordsPerEntry)
    return
  }
  let [from, end] = [0, 0]
  for (const split of [...splits, records.length]) {
    if (split - from > recordsPerEntry && end > from) {
      yield records.slice(from, end)
      from = end
    }
    end = split
  }
  if (end > from) yield records.slice(from, end)
}

/** The state of one epoch. */
export class UncommittedState {
  readonly epoch: Epoch
  readonly #now: () => Timestamp
  #pending: MetadataImage

  /** `image` must have the whole log applied. `now` timestamps the entries. */
  constructor(image: MetadataImage, epoch: Epoch, now: () => Timestamp) {
    this.#pending = image
    this.epoch = epoch
    this.#now = now
  }

  /** The log end offset after all decisions. */
  get endOffset(): Offset {
    return this.#pending.endOffset
  }

  /** The image with all decisions applied. */
  get image(): MetadataImage {
    return this.#pending
  }

  /** Decides a request. Throws ApiError if the whole request is rejected. */
  *decide<R extends DecidedRequest>(
    request: R,
    inputs: DecisionInputs,
    change?: ClientChange,
  ): Steps<PreparedDecision<R>> {
    const { records, atomic, parts = [], response } = yield* decide(this.#pending, request, inputs)
    const appended = change === undefined ? records : recordsOfChange(this.#pending, change, records)
    return { response, records, ...(yield* this.entries(appended, atomic ? parts : 'anywhere')) }
  }

  /** Encodes records as entries. */
  *entries(records: readonly MetadataRecord[], splits: Splits = 'anywhere'): Steps<PreparedEntries> {
    const entries: ProposedEntry[] = []
    let image = this.#pending
    for (const group of groupsOf(records, splits)) {
      const replayed = yield* replayInSteps(image, [{ epoch: this.epoch, records: group }])
      entries.push({ bytes: yield* encodeInSteps(group, this.#now()), replayed })
      image = replayed.image
    }
    return { entries, image }
  }

  /** Applies a decision whose entries were appended at `baseOffset`. */
  advance(image: MetadataImage, baseOffset: Offset): void {
    assert(
      baseOffset === this.#pending.endOffset,
      `entries for offset ${this.#pending.endOffset} were appended at ${baseOffset}`,
    )
    this.#pending = image
  }
}
