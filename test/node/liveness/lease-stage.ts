/** Runs the scripts of a broker's lease and authority. scripts/README.md lists the commands. */
import { Evidence } from '../../../lib/node/liveness/authority.ts'
import { Lease } from '../../../lib/node/liveness/lease.ts'
import { leaseTimes } from '../../../lib/node/liveness/times.ts'

const times = leaseTimes(2000, 500)

/** One broker, which prints every change of its authority. */
export class LeaseStage {
  #now = 0
  #lease
  #evidence
  #facts
  /** The report with which each peer responds to pings. */
  #reports
  #state
  #lines = []

  run(command: string): readonly string[] {
    const [name, ...words] = command.split(' ')
    const pairs = words.filter((word) => word.includes('=')).map((word) => word.split('='))
    const numbers = words.filter((word) => !word.includes('=')).map(Number)
    this.#commands[name](numbers, Object.fromEntries(pairs.map(([key, value]) => [key, Number(value)])))
    this.#check()
    return this.#lines.splice(0)
  }

  readonly #commands = {
    broker: () => {
      this.#now = 0
      this.#lease = new Lease(times)
      this.#evidence = new Evidence(times, this.#lease)
      this.#facts = { received: 0, applied: 0, peers: [2, 3], mayHaveQuorum: true, disk: 'good' }
      this.#reports = new Map()
      this.#state = undefined
      this.#commands.grant([], {})
    },
    grant: (_, { sent = this.#now, needs, handover }) => {
      const grant = { leaseEndOffset: needs, handoverEndOffset: handover }
      this.#evidence.controllerResponded(grant, this.#now)
      this.#lease.granted(sent, grant, this.#facts, this.#now)
    },
    apply: ([offset]) => Object.assign(this.#facts, { received: offset, applied: offset }),
    peers: (peers) => Object.assign(this.#facts, { peers, mayHaveQuorum: peers.length > 0 }),
    report: ([id], { leased, replaced = 0, deleted }) =>
      this.#reports.set(id, { leasedEndOffset: leased, replacedEndOffset: replaced, deletedEndOffset: deleted }),
    pause: ([ms]) => {
      this.#now += ms
      this.#evidence.paused(ms)
    },
    pass: ([ms]) => {
      for (const end = this.#now + ms; this.#now < end; this.#check()) {
        this.#now++
        if (this.#now < this.#lease.overdueAt || this.#now % times.pingIntervalMs > 0) continue
        for (const [id, report] of this.#reports) this.#evidence.peerResponded(id, this.#now, report, this.#now)
      }
    },
  }

  #check() {
    const [now, evidence] = [this.#now, this.#evidence]
    this.#lease.advance(this.#facts, now)
    evidence.observe({ ...this.#facts }, now)
    const [authority, relay] = [evidence.authority(now), evidence.relay(now)]
    const state = [
      authority === 'leased' ? `leased until ${this.#lease.endsAt} ms` : authority,
      ...(relay === undefined ? [] : [`relays through ${relay}`]),
      ...(now < evidence.soleLeadersUntil(now) && (authority === 'leased' || !evidence.lacksDeletion('topic'))
        ? []
        : ['leaders without followers stop']),
    ].join(', ')
    if (state !== this.#state) this.#lines.push(`${now} ms: ${state}`)
    this.#state = state
  }
}
