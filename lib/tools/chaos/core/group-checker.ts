/** Checks the committed offsets of consumer groups, and that their members skip no record. */
import type { Millis, Offset } from '../../../common/ids.ts'
import type { Findings } from './anomaly.ts'
import { integerFrom, isNumber, isText, isTruth, type Shape } from './event-shape.ts'

/** An event of one group and partition. The commits and offset fetches of a group never overlap. */
export type GroupEvent = { readonly t: Millis; readonly group: string; readonly partition: number } & (
  | { readonly e: 'commit'; readonly offset: Offset; readonly isAcknowledged: boolean }
  | { readonly e: 'committed'; readonly offset: Offset } // The coordinator has returned this offset, or -1.
  | { readonly e: 'consumed'; readonly offset: Offset; readonly next: Offset }
)

const common = { t: isNumber, group: isText, partition: integerFrom(0, 10_000), offset: integerFrom(-1) }

export const groupShapes: Readonly<Record<GroupEvent['e'], Shape>> = {
  commit: { ...common, isAcknowledged: isTruth },
  committed: common,
  consumed: { ...common, next: integerFrom(0) },
}

interface Progress {
  acknowledged: Offset
  acknowledgedLine: number
  /** The offsets of failed commits, each of which may take effect at any later time. */
  readonly uncertain: Set<Offset>
  consumed: Offset
}

export class GroupChecker {
  readonly #findings: Findings
  readonly #progress = new Map<string, Progress>()
  /** The number of acknowledged commits, counted per partition. */
  commits = 0

  constructor(findings: Findings) {
    this.#findings = findings
  }

  add(event: GroupEvent, line: number): void {
    const { group, partition, offset } = event
    const progress = this.#progressOf(`${group}/${partition}`)
    const { acknowledged, acknowledgedLine, uncertain, consumed } = progress
    const subject = { partition, offset, producer: -1 }
    switch (event.e) {
      case 'commit':
        if (!event.isAcknowledged) return void uncertain.add(offset)
        this.commits++
        progress.acknowledged = offset
        progress.acknowledgedLine = line
        return
      case 'committed': {
        if (offset === acknowledged || uncertain.has(offset)) return
        const text = `group ${group} committed ${offsetText(acknowledged)}, but its coordinator returned ${offsetText(offset)}`
        const lines = [acknowledgedLine, line]
        return this.#findings.add({ ...subject, kind: 'offset', place: acknowledged, text, lines })
      }
      case 'consumed': {
        progress.consumed = Math.max(consumed, event.next)
        if (offset <= consumed) return
        const text = `group ${group} skipped the offsets ${consumed} to ${offset - 1}`
        this.#findings.add({ ...subject, kind: 'gap', place: consumed, text, lines: [line] })
      }
    }
  }

  #progressOf(key: string): Progress {
    let progress = this.#progress.get(key)
    if (progress === undefined)
      this.#progress.set(key, (progress = { acknowledged: -1, acknowledgedLine: 0, uncertain: new Set(), consumed: 0 }))
    return progress
  }
}

const offsetText = (offset: Offset): string => (offset < 0 ? 'no offset' : `offset ${offset}`)
