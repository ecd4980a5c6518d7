/**
 * The clients that a broker has seen, and the requests that it has rejected. A client is a client id with its address
 * and its user. The table is bounded and only in memory. Clients choose their ids, so a full table keeps those that a
 * flood is least able to imitate.
 */
import type { RejectionReason } from '../../../common/client-rejections.ts'
import type { Clock } from '../../../common/deps.ts'
import type { Millis, TopicId } from '../../../common/ids.ts'

/** The origin of a request. `signal` identifies its connection, and is aborted when that closes. */
export interface ClientSource {
  readonly host: string
  readonly principal?: string | undefined
  readonly signal?: AbortSignal | undefined
}

/** A request or a connection that the broker has rejected. */
export interface RejectedRequest {
  readonly reason: RejectionReason
  readonly api?: string
  readonly resourceType?: string
  /** A topic may also be named by its id. */
  readonly resourceName?: string
  readonly detail?: string
}

/** The rejections of one client for one reason. Times are from the monotonic clock. */
export interface CountedRejection extends Required<RejectedRequest> {
  count: number
  readonly firstAt: Millis
  lastAt: Millis
}

/** A client. Its strings are stored as the client has sent them, so all output must escape them. */
export interface ClientEntry {
  readonly clientId: string
  readonly host: string
  readonly principal: string
  /** The name and the version of its library, or the empty string if it has not sent them. */
  software: string
  /** The `acks` of its last Produce request. */
  acks: number | undefined
  connections: number
  requests: number
  seenAt: Millis
  /** Its most recently added topics. */
  readonly written: TopicId[]
  readonly read: TopicId[]
  /** The share groups that it has joined most recently. A member that a denial ends leaves no other trace. */
  readonly shareGroups: string[]
  /** The groups whose coordinator it has looked for most recently. It need not be a member of them. */
  readonly soughtGroups: string[]
  /** Ordered from the least to the most recent. */
  readonly rejections: CountedRejection[]
  isEvicted: boolean
}

interface Visit {
  clientId: string | null
  software: string
  entry: ClientEntry | undefined
  /** The number of clients that the connection has added. */
  added: number
}

const maxClients = 2000
/** A full table evicts many clients together, so that ranking them is cheap for each new one. */
const keptClients = 1500
/** A proxy may use several client ids on one connection, but an ordinary client has one. */
const maxClientsPerConnection = 8
/** The further clients of one address and user rank below all other clients. */
const fairShare = 100
/** A client with this many requests ranks as high as any busier one. */
const establishedRequests = 20
const maxRejections = 6
const maxGroups = 2
const maxTextLength = 200
const anonymous = 'User:ANONYMOUS'

/** The client table of one broker. */
export class ClientTable {
  /** The number of clients that were evicted. */
  evicted = 0
  readonly #clock: Clock
  readonly #entries = new Map<string, ClientEntry>()
  readonly #visits = new WeakMap<AbortSignal, Visit>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns all clients. */
  all(): readonly ClientEntry[] {
    return [...this.#entries.values()]
  }

  /** Records the first request of a connection. That adds no client, because its user may not be known yet. */
  introduce(signal: AbortSignal, clientId: string | null, name: string, version: string): void {
    const visit = this.#visitOf(signal)
    if (visit.entry === undefined) visit.clientId = clientId
    if (name !== '') visit.software = shortCopy(`${name} ${version}`)
  }

  /** Records a request, and returns its client. */
  seen(source: ClientSource & { readonly signal: AbortSignal }, clientId: string | null): ClientEntry {
    const visit = this.#visits.get(source.signal) ?? this.#visitOf(source.signal)
    let { entry } = visit
    if (entry === undefined || entry.isEvicted || visit.clientId !== clientId)
      entry = this.#switch(visit, source, clientId)
    entry.requests++
    entry.seenAt = this.#clock.monotonic()
    return entry
  }

  /** Records that a client is a member of a share group. */
  joined({ shareGroups }: ClientEntry, groupId: string): void {
    remember(shareGroups, groupId)
  }

  /** Records that a client has looked for the coordinator of a group. */
  sought({ soughtGroups }: ClientEntry, groupId: string): void {
    remember(soughtGroups, groupId)
  }

  /** Records a rejection of a connection, whose client id is known only if it has sent a request. */
  rejectConnection(source: ClientSource, rejected: RejectedRequest): void {
    const visit = source.signal && this.#visits.get(source.signal)
    const entry = visit?.entry ?? this.#entryOf(source, visit?.clientId ?? null)
    entry.software ||= visit?.software ?? ''
    entry.requests++
    entry.seenAt = this.#clock.monotonic()
    this.reject(entry, rejected)
  }

  /** Records a rejected request. */
  reject({ rejections }: ClientEntry, rejected: RejectedRequest): void {
    const { reason, api = '', resourceType = '' } = rejected
    const [name, detail] = [shortCopy(rejected.resourceName ?? ''), shortCopy(rejected.detail ?? '')]
    const now = this.#clock.monotonic()
    const index = rejections.findIndex(
      (known) => known.reason === reason && known.api === api && known.resourceName === name && known.detail === detail,
    )
    const [known] = index < 0 ? [] : rejections.splice(index, 1)
    const counted = known ?? {
      reason,
      api,
      resourceType,
      resourceName: name,
      detail,
      count: 0,
      firstAt: now,
      lastAt: now,
    }
    counted.count++
    counted.lastAt = now
    if (rejections.push(counted) > maxRejections) rejections.shift()
  }

  #visitOf(signal: AbortSignal): Visit {
    const known = this.#visits.get(signal)
    if (known !== undefined) return known
    const visit: Visit = { clientId: null, software: '', entry: undefined, added: 0 }
    this.#visits.set(signal, visit)
    signal.addEventListener('abort', () => visit.entry && visit.entry.connections--, { once: true })
    return visit
  }

  #switch(visit: Visit, source: ClientSource, clientId: string | null): ClientEntry {
    const before = visit.entry
    visit.clientId = clientId
    const isNew = !this.#entries.has(keyOf(source, clientId))
    if (isNew && before?.isEvicted === false && ++visit.added >= maxClientsPerConnection) return before
    const entry = this.#entryOf(source, clientId)
    if (source.signal?.aborted === false) {
      if (before !== undefined) before.connections--
      entry.connections++
    }
    if (visit.software !== '') entry.software = visit.software
    return (visit.entry = entry)
  }

  #entryOf(source: ClientSource, clientId: string | null): ClientEntry {
    const key = keyOf(source, clientId)
    const known = this.#entries.get(key)
    if (known !== undefined) return known
    if (this.#entries.size >= maxClients) this.#evict()
    const entry: ClientEntry = {
      clientId: shortCopy(clientId ?? ''),
      host: source.host,
      principal: source.principal ?? anonymous,
      software: '',
      acks: undefined,
      connections: 0,
      requests: 0,
      seenAt: 0,
      written: [],
      read: [],
      shareGroups: [],
      soughtGroups: [],
      rejections: [],
      isEvicted: false,
    }
    this.#entries.set(key, entry)
    return entry
  }

  #evict(): void {
    const meritOf = ({ connections, written, read, requests }: ClientEntry): number =>
      (Number(connections > 0) + Number(written.length + read.length > 0)) * 2 * establishedRequests +
      Math.min(requests, establishedRequests)
    const byMerit = [...this.#entries].sort(([, a], [, b]) => meritOf(b) - meritOf(a) || b.seenAt - a.seenAt)
    const shares = new Map<string, number>()
    const ranked = byMerit.map(([key, entry]) => {
      const source = `${entry.host} ${entry.principal}`
      const share = shares.get(source) ?? 0
      shares.set(source, share + 1)
      return { key, entry, round: Math.floor(share / fairShare) }
    })
    for (const { key, entry } of ranked.sort((a, b) => a.round - b.round).slice(keptClients)) {
      entry.isEvicted = true
      this.#entries.delete(key)
      this.evicted++
    }
  }
}

function keyOf({ host, principal = anonymous }: ClientSource, clientId: string | null): string {
  return JSON.stringify([host, principal, clientId?.slice(0, maxTextLength) ?? ''])
}

/** Truncates a client's text. A slice would keep the whole string in memory. */
function shortCopy(text: string): string {
  return text === '' ? text : Buffer.from(text.slice(0, maxTextLength), 'utf16le').toString('utf16le')
}

function remember(groups: string[], groupId: string): void {
  if (groupId.length > maxTextLength || groups.includes(groupId)) return
  if (groups.push(groupId) > maxGroups) groups.shift()
}
