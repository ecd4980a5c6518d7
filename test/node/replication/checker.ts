/** Checks the invariants between replicas. Their names match docs/internals/test-suite.md. */
import { assert } from '../../../lib/common/assert.ts'
import { maximalIsr } from '../../../lib/node/replication/isr.ts'
import type { Assignment, Effect } from '../../../lib/node/replication/state.ts'
import { Violation } from '../../support/violation.ts'
import type { ModelController } from './controller.ts'
import type { Entry, ModelLog } from './model-log.ts'
import type { ModelNode } from './node.ts'

/** Returns the effective minimum ISR size. Replicas that are being added do not increase it. */
function floorOf({ options }: ModelNode, { replicas, addingReplicas = [] }: Assignment): number {
  return Math.min(options.minInSyncReplicas, replicas.length - addingReplicas.length)
}

/** Checks the invariants of one partition. */
export class Checker {
  readonly #p: number
  readonly #controller: ModelController
  readonly #nodes: ReadonlyMap<number, ModelNode>
  /** Records that were acknowledged or readable, by offset. */
  readonly committed: (Entry | undefined)[] = []
  /** The leader epoch in which each record was committed. */
  readonly #committedIn: number[] = []
  readonly #leaders = new Map<number, string>()
  readonly #highWatermarks = new Map<string, number>()
  /** Leader epoch of the last unclean election, which may lose any change made by earlier leaders. */
  #uncleanEpoch = -1
  /** Whether the leader of an unclean election has yet to start, so that it is unknown which records survive. */
  #undecided = false
  /** The records that each node had at its last check of P6. A change of another log is checked at that node. */
  readonly #matched = new Map<ModelNode, readonly Entry[]>()
  readonly marks = new Map<string, number>()

  constructor(p: number, controller: ModelController, nodes: ReadonlyMap<number, ModelNode>) {
    this.#p = p
    this.#controller = controller
    this.#nodes = nodes
  }

  mark(name: string): void {
    this.marks.set(name, (this.marks.get(name) ?? 0) + 1)
  }

  /** Records an unclean election, after which records that the new leader lacks may be lost. */
  uncleanElection(): void {
    this.#uncleanEpoch = this.#controller.partition(this.#p).leaderEpoch
    this.#undecided = true
  }

  effect(node: ModelNode, effect: Effect): void {
    const replica = node.replicas.get(this.#p)
    const log = node.logs.get(this.#p)
    assert(replica !== undefined && log !== undefined, 'there is a replica')
    if (effect.kind === 'role') {
      this.mark(effect.role)
      if (effect.role === 'leader') this.#leads(node, effect.leaderEpoch, log)
    }
    if (effect.kind === 'truncate' || effect.kind === 'reset') {
      this.mark(effect.kind)
      if (effect.belowHighWatermark && this.#uncleanEpoch < 0)
        throw new Violation(
          'P8',
          `node ${node.id} truncates to ${effect.to}, below its high watermark ${replica.highWatermark}`,
        )
    }
    if (effect.kind === 'highWatermark' && replica.role.kind === 'leader')
      this.#commits(node, replica.role.leaderEpoch, effect.highWatermark, log)
    if (effect.kind === 'lowWatermark') this.#deletes(node, effect.lowWatermark)
    if (effect.kind === 'isr') this.mark(replica.role.kind === 'leader' ? replica.role.isr.kind : 'isr')
  }

  /** P21: when the current leader confirms a deletion, no crash of an in-sync replica brings the records back. */
  #deletes(leader: ModelNode, lowWatermark: number): void {
    if (leader.seen !== this.#controller.images.length) return
    for (const id of this.#controller.partition(this.#p).isr) {
      const node = this.#nodes.get(id)
      const start = node?.logs.get(this.#p)?.durable(true).start ?? Infinity
      if (node?.loss === undefined && start < lowWatermark)
        throw new Violation(
          'P21',
          `deletion up to ${lowWatermark} is confirmed, but node ${id} has flushed start ${start}`,
        )
    }
  }

  #leads(node: ModelNode, epoch: number, log: ModelLog): void {
    const name = `${node.id}@${node.brokerEpoch}`
    const other = this.#leaders.get(epoch)
    if (other !== undefined) throw new Violation('P10', `${name} leads epoch ${epoch}, which ${other} led`)
    this.#leaders.set(epoch, name)
    if (epoch < this.#uncleanEpoch) return
    if (this.#undecided) {
      this.#undecided = false
      this.#forgive(log.logStartOffset, log.durable(node.options.flushMessages === 1))
    }
    // Check only the records committed before this epoch. A leader that starts late may already have successors, which
    // have acknowledged more records.
    this.#expectPrefix('P1', `node ${node.id}, which leads epoch ${epoch},`, log.logStartOffset, log.entries, epoch)
  }

  /** Accepts the loss of records that the new leader does not durably hold. */
  #forgive(logStart: number, { start, entries }: ReturnType<ModelLog['durable']>): void {
    // Records below the new leader's log start are deleted on all replicas.
    for (let offset = 0; offset < logStart; offset++) this.committed[offset] = undefined
    const lost = this.committed.findIndex(
      (entry, offset) => offset >= start && entry !== undefined && entry !== entries[offset - start],
    )
    if (lost < 0) return
    this.mark('lost by an unclean election')
    this.committed.length = lost
  }

  #commits(node: ModelNode, epoch: number, highWatermark: number, log: ModelLog): void {
    const replica = node.replicas.get(this.#p)
    assert(replica?.role.kind === 'leader', 'a leader commits')
    const { isr } = replica.role.isr
    const known = this.#controller.images[node.seen - 1]?.partitions[this.#p]
    if (known !== undefined && isr.length < floorOf(node, known))
      throw new Violation('P5', `node ${node.id} moves its high watermark with ${isr.length} in sync`)
    const key = `${node.id}@${node.brokerEpoch}/${epoch}`
    const before = this.#highWatermarks.get(key) ?? -1
    if (highWatermark < before)
      throw new Violation('P7', `high watermark of node ${node.id} decreases from ${before} to ${highWatermark}`)
    this.#highWatermarks.set(key, highWatermark)
    if (epoch < this.#uncleanEpoch) return
    for (let offset = log.logStartOffset; offset < highWatermark; offset++) {
      const [known, entry] = [this.committed[offset], log.at(offset)]
      if (entry === undefined) throw new Violation('P3', `node ${node.id} commits offset ${offset}, which it lacks`)
      if (known !== undefined && known !== entry)
        throw new Violation(
          'P17',
          `offset ${offset} was ${known.name}@${known.epoch} and is ${entry.name}@${entry.epoch} at node ${node.id}`,
        )
      if (known === undefined) this.mark('committed')
      this.committed[offset] = entry
      if (known === undefined) this.#committedIn[offset] = epoch
    }
  }

  #expectPrefix(rule: string, who: string, start: number, entries: readonly Entry[], before = Infinity): void {
    for (let offset = start; offset < this.committed.length; offset++) {
      const known = this.committed[offset]
      const entry = entries[offset - start]
      if (known !== entry && known !== undefined && (this.#committedIn[offset] ?? -1) < before)
        throw new Violation(
          rule,
          `${who} has ${entry === undefined ? 'nothing' : `${entry.name}@${entry.epoch}`} at ${offset}, where ${known.name}@${known.epoch} was acknowledged`,
        )
    }
    // An unclean leader may bring deleted records back.
    if (start > this.committed.length && this.#uncleanEpoch < 0)
      throw new Violation(rule, `${who} begins at ${start}, above all acknowledged records`)
  }

  /** Called after every event, with the node it affected. Also checks all replicas that may be elected. */
  check(touched: ModelNode): void {
    touched.replicas.get(this.#p)?.invariants()
    this.#checkMatching(touched)
    this.#checkFollower(touched)
    this.#checkMaximal(touched)
    if (this.#undecided) return
    for (const id of [...this.#controller.partition(this.#p).isr, ...this.#controller.eligible(this.#p)]) {
      const node = this.#nodes.get(id)
      // Skip a node with unreported data loss, because the controller learns of it only when the node registers.
      if (node?.loss !== undefined) continue
      const durable = node?.logs.get(this.#p)?.durable(node.options.flushMessages === 1)
      if (durable !== undefined)
        this.#expectPrefix('P2', `node ${id}, which is in sync or eligible,`, durable.start, durable.entries)
      else if (this.committed.length > 0 && node?.isUp === true && node.seen === this.#controller.images.length)
        throw new Violation('P2', `node ${id}, which is in sync, has no log`)
    }
  }

  /** P4: a leader that can commit waits for every replica that may be elected. */
  #checkMaximal(touched: ModelNode): void {
    const role = touched.replicas.get(this.#p)?.role
    const known = this.#controller.partition(this.#p)
    const { leader, leaderEpoch, isr } = known
    if (role?.kind !== 'leader' || leader !== touched.id || role.leaderEpoch !== leaderEpoch) return
    if (role.isr.isr.length < floorOf(touched, known)) return
    const maximal = maximalIsr(role.isr)
    const missing = [...isr, ...this.#controller.eligible(this.#p)].filter((id) => !maximal.includes(id))
    if (missing.length > 0)
      throw new Violation('P4', `node ${touched.id} does not wait for ${missing.join()}, which may be elected`)
  }

  /** P6: two logs with the same epoch at an offset are equal up to that offset. */
  #checkMatching(touched: ModelNode): void {
    const log = touched.logs.get(this.#p)
    if (log === undefined || this.#matched.get(touched) === log.entries) return
    this.#matched.set(touched, log.entries)
    for (const other of this.#nodes.values()) {
      const theirs = other.logs.get(this.#p)
      if (other === touched || theirs === undefined) continue
      const start = Math.max(log.logStartOffset, theirs.logStartOffset)
      let agreed = false
      for (let offset = Math.min(log.logEndOffset, theirs.logEndOffset) - 1; offset >= start; offset--) {
        const [a, b] = [log.at(offset), theirs.at(offset)]
        if (a?.epoch === b?.epoch) agreed = true
        if (agreed && a !== b)
          throw new Violation('P6', `nodes ${touched.id} and ${other.id} differ at ${offset} but match after it`)
      }
    }
    log.entries.forEach((entry, i) => {
      if (entry.epoch < (log.entries[i - 1]?.epoch ?? 0))
        throw new Violation('P15', `epochs in the log of node ${touched.id} decrease`)
    })
  }

  /** P20: no replica lets consumers read uncommitted records. */
  #checkFollower(touched: ModelNode): void {
    const [replica, log] = [touched.replicas.get(this.#p), touched.logs.get(this.#p)]
    if (replica === undefined || log === undefined || this.#uncleanEpoch >= 0) return
    for (let offset = log.logStartOffset; offset < replica.highWatermark; offset++) {
      if (log.at(offset) !== this.committed[offset])
        throw new Violation(
          'P20',
          `node ${touched.id} lets consumers read uncommitted ${log.at(offset)?.name} at ${offset}`,
        )
    }
  }
}
