/** A replica of the metadata log whose status and commits the test controls, and helpers to observe its users. */
import { emptyImage } from '../../../lib/node/metadata/image.ts'
import { LeadershipLostError } from '../../../lib/node/quorum/replica-types.ts'

export const voters = [1, 2, 3].map((id) => ({ id, directoryId: `directory-${id}`, address: `n${id}:1` }))

/** The replica of node 1, which by default is the active leader of epoch 5. */
export class FakeReplica {
  readonly silentMs = ({ silentTicks }) => 20 * silentTicks
  readonly lineage = { stored: { epochs: [], committedEnd: 0, endOffset: 0 }, recent: { epochs: [], committedEnd: 0 } }
  readonly listeners = new Set()
  stall = undefined
  isDiskFull = false
  acceptsProposals = true
  commitsAtOnce = false
  image
  /** The image with all proposed entries applied. */
  latest
  #status
  #waits = []

  constructor(status = {}, image = emptyImage) {
    this.image = this.latest = image
    this.#status = { role: 'leader', epoch: 5, leader: voters[0], isActive: true, voters, replicas: [], ...status }
  }

  status() {
    return { highWatermark: this.image.endOffset, logEndOffset: this.latest.endOffset, ...this.#status }
  }

  onStatus(listener) {
    this.listeners.add(listener)
    return () => this.listeners.delete(listener)
  }

  propose(entries) {
    if (!this.acceptsProposals) return { kind: 'notLeader' }
    const baseOffset = this.latest.endOffset
    this.latest = entries.at(-1).replayed.image
    if (this.commitsAtOnce) this.commit()
    return { kind: 'appended', baseOffset, epoch: this.#status.epoch }
  }

  async committed(endOffset) {
    if (endOffset > this.image.endOffset)
      await new Promise((resolve, reject) => this.#waits.push({ endOffset, resolve, reject }))
  }

  resign = () => this.change({ role: 'resigned', leader: undefined })
  markUnverified = () => this.change({ isUnverified: true })

  /** Changes the status and notifies the listeners. */
  change(status) {
    Object.assign(this.#status, status)
    for (const listener of [...this.listeners]) listener()
  }

  /** Appends an entry that the controller has not proposed, as a voter change does. */
  appendDirectly() {
    this.latest = { ...this.latest, endOffset: this.latest.endOffset + 1 }
  }

  /** Commits and replays the log up to `image`. */
  commit(image = this.latest) {
    this.image = image
    for (const { endOffset, resolve } of this.#waits) if (endOffset <= image.endOffset) resolve()
  }

  /** Rejects all waits for a commit. */
  failWaits(error) {
    for (const { reject } of this.#waits.splice(0)) reject(error)
  }

  loseLeadership() {
    this.failWaits(new LeadershipLostError('lost'))
    this.change({ role: 'follower', isActive: false, leader: voters[1], epoch: this.#status.epoch + 1 })
  }
}

/** Returns an object whose `result` is 'pending' until it becomes the value or the error of the promise. */
export function watch(promise) {
  const watched = { result: 'pending' }
  const settle = (result) => (watched.result = result)
  promise.then(settle, settle)
  return watched
}

/** Returns a logger that keeps each line as a pair of its message and its fields. */
export function recordingLogger() {
  const lines = []
  const log = (fields, message) => void lines.push([message, fields])
  return { lines, info: log, warn: log, error: log }
}
