/** Checks that metadata images at the same offset are equal on all nodes, and that no producer id is issued twice. */
import type { NodeId, Offset, ProducerId } from '../../../lib/common/ids.ts'
import type { MetadataImage } from '../../../lib/node/metadata/image.ts'
import { imageProblems } from '../../../lib/node/metadata/snapshot.ts'
import type { Fail, Internals, Invariants } from './internals.ts'
import { complete } from '../../../lib/common/steps.ts'
import { earlier } from '../releases.ts'

export class Metadata implements Invariants {
  readonly #internals: Internals
  readonly #fail: Fail
  /** The first image that any node had at each offset. Images are immutable. */
  readonly #images = new Map<Offset, { readonly id: NodeId; readonly image: MetadataImage }>()
  /** The parts of images that are known to be equal. Most parts are shared with the previous image. */
  readonly #equal = new WeakMap<object, object>()

  constructor(internals: Internals, fail: Fail) {
    this.#internals = internals
    this.#fail = fail
  }

  metadataReplayed(image: MetadataImage): void {
    const { id } = this.#internals.node
    const first = this.#images.get(image.endOffset)
    // A voter restored from a disk snapshot can form a quorum with a lagging voter and replace entries
    // (docs/operate/recovery.md).
    const isReplaced = first?.image.epoch !== image.epoch && this.#internals.hasSnapshotDisk
    if (first === undefined || isReplaced) {
      this.#images.set(image.endOffset, { id, image })
      for (const problem of complete(imageProblems(image)))
        this.#fail(`the metadata at offset ${image.endOffset}: ${problem}`)
      return
    }
    const path = firstDifference(first.image, image, this.#equal)
    if (path !== undefined)
      this.#fail(`the metadata at offset ${image.endOffset} differs on nodes ${first.id} and ${id}: image${path}`)
  }
}

/** Checks that no producer id is issued twice, even after a restore. */
export function uniqueProducerIds(fail: Fail): Invariants {
  const issued = new Set<ProducerId>()
  return {
    producerIdIssued(id) {
      if (issued.has(id)) fail(`producer id ${id} was issued twice`)
      issued.add(id)
    },
  }
}

/** Recognizes both plain and layered maps, since images contain both. */
const isMap = (value: object): value is ReadonlyMap<unknown, unknown> => 'get' in value && 'size' in value

const fieldsOf = (value: object): Readonly<Record<string, unknown>> =>
  (isMap(value) ? Object.fromEntries(value) : value) as Readonly<Record<string, unknown>>

/** Returns the path and values of the first difference, or undefined if there is none. Map order is ignored. */
export function firstDifference(one: unknown, other: unknown, equal?: WeakMap<object, object>): string | undefined {
  if (one === other) return undefined
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null)
    return ` is ${JSON.stringify(one)} and ${JSON.stringify(other)}`
  if (equal?.get(other) === one || equal?.get(one) === other) return undefined
  const [ones, others] = [fieldsOf(one), fieldsOf(other)]
  for (const key in { ...ones, ...others }) {
    // The snapshots of earlier releases omit these fields.
    if (['lossEpoch', 'retriedCalls', 'firstIdAfterLoss'].includes(key) && earlier !== undefined) continue
    const path = firstDifference(ones[key], others[key], equal)
    if (path !== undefined) return `.${key}${path}`
  }
  equal?.set(other, one)
  return undefined
}
