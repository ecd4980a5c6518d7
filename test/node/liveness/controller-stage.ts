/** Runs the scripts of a controller's view, sessions and lease bounds. scripts/README.md lists the commands. */
import { BrokerSessions } from '../../../lib/node/liveness/broker-sessions.ts'
import { awaitedBrokers, LeaseEnds } from '../../../lib/node/liveness/lease-ends.ts'
import { PeerView } from '../../../lib/node/liveness/peer-view.ts'
import { leaseTimes } from '../../../lib/node/liveness/times.ts'
import { Cluster } from '../controller/cluster.ts'

const [timeoutMs, checkQuorumMs] = [2000, 1500]

/** A controller that is not a broker, and that is a standby until `activate`. The real controller core decides. */
export class ControllerStage {
  #now = 0
  #cluster
  #view
  #limits
  #sessions
  #leaseEnds
  #revocation
  /** The incarnation of each broker's current process. */
  #processes
  #lines = []

  run(command: string): readonly string[] {
    const [name, ...words] = command.split(' ')
    const options = Object.fromEntries(words.filter((word) => word.includes('=')).map((word) => word.split('=')))
    const numbers = words.filter((word) => /^\d+$/.test(word)).map(Number)
    if (name in this.#forEachBroker) for (const id of numbers) this.#forEachBroker[name](id)
    else this.#commands[name](numbers, options)
    this.#check()
    return this.#lines.splice(0)
  }

  readonly #commands = {
    brokers: (ids, { grace }) => {
      this.#now = 0
      this.#cluster = new Cluster(ids.map((id) => ({ id })))
      this.#processes = new Map(ids.map((id) => [id, this.#broker(id).incarnationId]))
      this.#view = new PeerView(timeoutMs)
      this.#limits = { timeoutMs, graceMs: Number(grace ?? 150), trustsRefusals: grace === undefined }
      this.#sessions = this.#leaseEnds = this.#revocation = undefined
    },
    activate: (_, { predecessor }) => {
      const brokers = [...this.#cluster.image.brokers.values()]
      const takeover = { brokers, predecessor: Number(predecessor), checkQuorumMs }
      this.#sessions = new BrokerSessions(this.#limits, this.#view, brokers, this.#now)
      this.#leaseEnds = new LeaseEnds(leaseTimes(timeoutMs, 500), takeover, this.#now)
    },
    pass: ([ms], { heartbeats }) => {
      for (const end = this.#now + ms; this.#now < end; this.#check()) {
        if (++this.#now % 500 > 0) continue
        for (const id of heartbeats?.split(',') ?? []) this.#heartbeat(Number(id))
      }
    },
    topic: (replicas) => this.#cluster.create([{ name: 't', assignments: [{ partition: 0, replicas }] }]),
    delete: () => {
      this.#decide({ kind: 'deleteTopics', topicIds: [this.#cluster.image.topicsByName.get('t').topicId] })
      this.#commands.revoke()
    },
    revoke: () => {
      const leases = this.#leaseEnds.running(this.#now)
      this.#revocation = { at: this.#now, leases, confirmed: new Set() }
      this.#print(
        `leases: ${leases.map(({ brokerId, leftMs }) => `${brokerId} for ${leftMs} ms`).join(', ') || 'none'}`,
      )
    },
    status: () => {
      const brokers = [...this.#cluster.image.brokers.values()]
      this.#print(brokers.map((broker) => `${broker.brokerId} ${this.#sessions.state(broker, this.#now)}`).join(', '))
    },
  }

  readonly #forEachBroker = {
    connect: (nodeId) => this.#view.connected({ nodeId, incarnationId: this.#processes.get(nodeId) }),
    fail: (id) => this.#fail(id, { isRefused: false }),
    refuse: (id) => this.#fail(id, { isRefused: true }),
    restart: (id) => this.#processes.set(id, `${this.#processes.get(id)}+`),
    register: (brokerId) => {
      const { directoryId } = this.#broker(brokerId)
      const identity = { brokerId, directoryId, incarnationId: this.#processes.get(brokerId) }
      this.#decide({ kind: 'registerBroker', ...identity, endpoints: [], rack: undefined, keptLogs: true })
      this.#sessions?.touch(this.#broker(brokerId), this.#now)
    },
    heartbeat: (id) => this.#heartbeat(id),
    'shut-down': (id) => this.#heartbeat(id, { wantFence: true, wantShutDown: true }),
    suspect: (id) => this.#sessions.suspect(id),
    confirm: (id) => this.#revocation?.confirmed.add(id),
  }

  #broker(id) {
    return this.#cluster.image.brokers.get(id)
  }

  #print(line) {
    this.#lines.push(`${this.#now} ms: ${line}`)
  }

  #fail(nodeId, { isRefused }) {
    const next = this.#view.failed({ nodeId, isRefused, registered: this.#broker(nodeId).incarnationId }, this.#now)
    if (next !== 'nothing') this.#print(next === 'probe' ? `probe ${nodeId}` : `${nodeId} has probably exited`)
  }

  #decide(request) {
    const before = this.#cluster.image
    // The sessions of the controller core's fixture permit a new registration only after they have expired.
    if (request.kind === 'registerBroker') this.#cluster.sessions.set(request.brokerId, 'expired')
    const { records } = this.#cluster.decide(request)
    if (records.length > 0) this.#cluster.replay(records)
    this.#leaseEnds?.appended(records, before, this.#now)
  }

  #heartbeat(brokerId, fields = {}) {
    const { brokerEpoch } = this.#broker(brokerId)
    const metadataEndOffset = this.#cluster.image.endOffset
    this.#decide({ kind: 'brokerHeartbeat', brokerId, brokerEpoch, metadataEndOffset, isDiskFull: false, ...fields })
    this.#sessions?.touch(this.#broker(brokerId), this.#now)
    if (!this.#broker(brokerId).fenced) this.#leaseEnds?.renewed(brokerId, this.#now)
  }

  #check() {
    for (const { brokerId, brokerEpoch, reason } of this.#sessions?.expired(this.#now) ?? []) {
      if (this.#broker(brokerId).fenced) continue
      this.#decide({ kind: 'fenceBroker', brokerId, brokerEpoch, reason: 'sessionTimeout' })
      this.#print(`${brokerId} is fenced (${reason})`)
    }
    if (this.#revocation === undefined) return
    const { at, leases, confirmed } = this.#revocation
    if (awaitedBrokers(leases, (id) => confirmed.has(id), this.#now - at).length > 0) return
    this.#revocation = undefined
    this.#print('the revocation returns')
  }
}
