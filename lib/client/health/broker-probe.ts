/** Asks the broker at one address about itself. */
import type { Address } from '../../common/address.ts'
import { messageOf } from '../../common/errors.ts'
import { type BrokerFacts, notAsked } from '../../common/health/facts.ts'
import type { NodeId } from '../../common/ids.ts'
import { describeQuarantine } from '../../protocol/schemas/10007-describe-quarantine.ts'
import { describeStore } from '../../protocol/schemas/10009-describe-store.ts'
import { describeForks } from '../../protocol/schemas/10017-describe-forks.ts'
import { describeTrends } from '../../protocol/schemas/10051-describe-trends.ts'
import { describeLogDirs } from '../../protocol/schemas/35-describe-log-dirs.ts'
import { describeCluster } from '../../protocol/schemas/60-describe-cluster.ts'
import { commandFaults } from '../admin/faults.ts'
import type { ForkEntry } from '../admin/forks.ts'
import { reportOf, reportTimeoutMs } from '../admin/health.ts'
import type { QuarantineEntry } from '../admin/quarantine.ts'
import { Cluster } from '../cluster.ts'
import type { Connection } from '../connection.ts'
import { checkCode, ClientError, errnoOf, KafkaError, ResponseError } from '../errors.ts'

/** The result of a probe. */
export interface ProbedBroker extends BrokerFacts {
  /** Set if the broker has responded at the bootstrap address, but not at its advertised address. */
  readonly isOnlyAtBootstrap?: true
  readonly quarantine: readonly QuarantineEntry[]
}

export const notProbed: ProbedBroker = { ...notAsked, quarantine: [] }

type Findings = { -readonly [Key in keyof ProbedBroker]: ProbedBroker[Key] }

const extension = { unadvertised: true } as const
/** The bits of Kafka's authorized operations. */
const operations = { alter: 1 << 7, describe: 1 << 8 } as const

/** A connection to one address, which is kept between probes. The caller must close it. */
export class BrokerProbe {
  readonly #client: Cluster
  /** The extensions that the broker lacks. They are not repeated, because Apache Kafka logs an error for each. */
  readonly #unsupported = new Set<string>()
  #connection: Connection | undefined

  constructor(address: Address, { options, deps }: Pick<Cluster, 'options' | 'deps'>) {
    const timeouts = { connectTimeoutMs: reportTimeoutMs, requestTimeoutMs: reportTimeoutMs }
    this.#client = new Cluster({ ...options, ...timeouts, bootstrap: [address] }, deps)
  }

  /** Returns the facts of the broker that is expected here. A failure is one of the facts. */
  async probe(id: NodeId, clusterId: string | null): Promise<ProbedBroker> {
    // A broker that has restarted may run another release.
    if (this.#connection?.isOpen !== true) this.#unsupported.clear()
    const findings: Findings = { ...notProbed, contact: 'silent' }
    try {
      const isExpected = await this.#fill(findings, id, clusterId)
      return isExpected ? findings : { ...notProbed, contact: 'absent', gap: 'another node responds at its address' }
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      const isRefused = errnoOf(error.cause) === 'ECONNREFUSED'
      const contact = isRefused ? 'absent' : error instanceof ResponseError ? 'responds' : findings.contact
      return { ...findings, contact, gap: messageOf(error) }
    }
  }

  /** Returns the forks that the active controller knows. Throws ClientError. */
  async forks(): Promise<readonly ForkEntry[]> {
    return (await this.#optional('forks', (to) => to.request(describeForks, {}, extension)))?.forks ?? []
  }

  close(): void {
    this.#client.close()
  }

  /** Adds each fact as it arrives, so that a failure keeps the earlier ones. Returns false for the wrong broker. */
  async #fill(findings: Findings, id: NodeId, clusterId: string | null): Promise<boolean> {
    // The permissions are requested first, because a broker logs every denial.
    const described = await this.#ask(async (to) =>
      to.supports(describeCluster)
        ? to.request(describeCluster, { includeClusterAuthorizedOperations: true })
        : undefined,
    )
    if (described?.errorCode === 0 && described.clusterId !== (clusterId ?? described.clusterId)) return false
    findings.contact = 'responds'
    const allowed = described?.clusterAuthorizedOperations ?? operations.describe
    if ((allowed & operations.describe) === 0) {
      findings.gap = 'this user lacks the DESCRIBE permission on the cluster'
      return true
    }
    findings.verdicts = (await this.#optional('verdicts', (to) => reportOf(to, reportTimeoutMs))) ?? null
    if ((findings.verdicts?.nodeId ?? id) !== id) return false
    if ((allowed & operations.alter) !== 0) findings.faults = await this.#optional('faults', faultsOf)
    findings.store = await this.#optional('store', (to) => storeOf(to, id))
    const quarantine = await this.#optional('quarantine', (to) => to.request(describeQuarantine, {}, extension))
    findings.quarantine = quarantine?.logs.map((log) => ({ broker: id, ...log })) ?? []
    // These requests come last, because they wait for a stalled disk.
    findings.trend = await this.#optional('trend', (to) => trendOf(to, id))
    Object.assign(findings, await this.#ask(diskOf))
    return true
  }

  /** Retries once after a disconnect, because a broker disconnects all clients when it becomes outdated. */
  async #ask<T>(request: (connection: Connection) => Promise<T>): Promise<T> {
    const send = async (): Promise<T> => request((this.#connection = await this.#client.anyBroker()))
    return send().catch((error: unknown) => {
      if (!isDisconnect(error)) throw error
      return send()
    })
  }

  /** Sends one of Samsa's own requests. Returns null if the broker does not know it, and therefore disconnects. */
  async #optional<T>(name: string, request: (connection: Connection) => Promise<T>): Promise<T | null> {
    if (this.#unsupported.has(name)) return null
    try {
      return await this.#ask(request)
    } catch (error) {
      if (!isDisconnect(error)) throw error
      this.#connection = await this.#client.anyBroker()
      this.#unsupported.add(name)
      return null
    }
  }
}

function isDisconnect(error: unknown): boolean {
  return error instanceof ClientError && error.kind === 'closed'
}

/** Returns null if fault injection is disabled. */
function faultsOf(connection: Connection): Promise<BrokerFacts['faults']> {
  return commandFaults(connection, {}).catch((error: unknown) => {
    if (!(error instanceof ResponseError)) throw error
    return null
  })
}

async function storeOf(connection: Connection, broker: NodeId): Promise<BrokerFacts['store']> {
  const response = await connection.request(describeStore, {}, extension)
  checkCode(response.errorCode, connection.address, null)
  const { isFinalized, format, journalBytes, segmentBytes, unmigratedBytes, drainProblem } = response
  const store = { broker, isFinalized, format, journalBytes, segmentBytes, unmigratedBytes, drainProblem }
  const { missingFiles, firstMissingFile, unreadableFile } = response
  return { ...store, missingFiles, firstMissingFile, unreadableFile }
}

/** Returns what a broker has observed over time. Throws KafkaError. */
export async function trendOf(connection: Connection, nodeId: NodeId): Promise<NonNullable<BrokerFacts['trend']>> {
  const response = await connection.request(describeTrends, {}, extension)
  checkCode(response.errorCode, connection.address, null)
  return { ...response, nodeId }
}

/** Returns the fullest log directory. Brokers older than Kafka 3.3, and nodes without a disk, report no sizes. */
async function diskOf(connection: Connection): Promise<Pick<BrokerFacts, 'disk' | 'isCordoned'>> {
  if (!connection.supports(describeLogDirs)) return { disk: null, isCordoned: null }
  const { errorCode, results } = await connection.request(describeLogDirs, { topics: [] })
  checkCode(errorCode, connection.address, null, { operation: 'describe' })
  const [fullest] = results.filter(({ usableBytes }) => usableBytes >= 0).sort((a, b) => a.usableBytes - b.usableBytes)
  return {
    disk: fullest === undefined ? null : { totalBytes: fullest.totalBytes, freeBytes: fullest.usableBytes },
    isCordoned: results.length > 0 && results.every(({ isCordoned }) => isCordoned),
  }
}
