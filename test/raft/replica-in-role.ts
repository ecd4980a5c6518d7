/** Brings one replica into a role, for tests that send it single messages. */
import { Raft } from '../../raft/raft.ts'

export const voter = (id) => ({ id, directoryId: `disk-${id}`, address: `host-${id}` })
export const roles = ['unattached', 'follower', 'prospective', 'candidate', 'leader', 'resigned']
/** The end of the log at startup. */
export const position = { offset: 3, epoch: 2 }

const options = {
  electionTicks: 20,
  fetchTimeoutTicks: 50,
  checkQuorumTicks: 70,
  fetchWaitTicks: 5,
  retryTicks: 6,
  graceTicks: 2,
  maxFetchEntries: 100,
  bootstrap: [],
}

/** Replica 1 with an instant disk. Its random numbers are as high as possible, unless the test passes `below`. */
export class TestReplica {
  readonly raft: Raft

  constructor({ epoch = 5, voters = [1, 2, 3], damaged = false, below = (bound) => bound - 1, ...overrides } = {}) {
    const epochs = [1, 2].map((epoch) => ({ epoch, startOffset: epoch - 1 }))
    const voterSets = [{ offset: 0, voters: voters.map(voter) }]
    const log = { startOffset: 0, endOffset: 3, epochs, voterSets, snapshot: undefined, bootstrapVoters: [] }
    this.raft = new Raft(voter(1), { ...options, ...overrides }, { hardState: { epoch }, log, damaged }, { below })
  }

  /** The role and the epoch. */
  get state(): string {
    return `${this.raft.role.kind} ${this.raft.epoch}`
  }

  /** Completes all writes, and returns the messages, each with the id of its receiver. */
  settle() {
    const sent = []
    for (let ready = this.raft.ready(); ready !== undefined; ready = this.raft.ready()) {
      sent.push(...ready.messages.map(({ to, message }) => ({ to: to.id, ...message })))
      if (ready.write !== undefined) this.raft.persisted(ready)
    }
    this.raft.invariants()
    return sent
  }

  /** Delivers a message, which is of epoch 5 unless it names another one. */
  receive(from, type, fields = {}) {
    this.raft.step(voter(from), { type, epoch: 5, ...fields })
    return this.settle()
  }

  tick(count = 1) {
    return Array.from({ length: count }, () => (this.raft.tick(), this.settle())).flat()
  }

  /** Returns the number of ticks until the replica changes or restarts its role. */
  ticksInRole(): number {
    const { role } = this.raft
    let ticks = 0
    for (; this.raft.role === role && ticks < 1000; ticks++) this.tick()
    return ticks
  }

  /** Has another replica acknowledge this log up to an offset. */
  fetchBy(id, offset = this.raft.log.endOffset) {
    const epoch = this.raft.log.epochs.epochAt(offset - 1)
    return this.receive(id, 'fetchRequest', { position: { offset, epoch }, highWatermark: 0 })
  }
}

/** Returns a replica that has a role in epoch 5. A follower follows replica 2. */
export function replicaIn(role, settings = {}): TestReplica {
  const isElected = roles.indexOf(role) >= roles.indexOf('candidate')
  const replica = new TestReplica({ epoch: isElected ? 4 : 5, ...settings })
  if (role === 'follower') replica.receive(2, 'beginEpochRequest', { leader: voter(2) })
  if (role === 'prospective') replica.ticksInRole()
  if (isElected) replica.receive(2, 'endEpochRequest', { epoch: 4, successors: [voter(1)] })
  if (isElected && role !== 'candidate') for (const id of [2, 3]) replica.receive(id, 'voteResponse', { granted: true })
  if (role === 'resigned') replica.raft.resign()
  replica.settle()
  return replica
}
