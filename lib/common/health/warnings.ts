/**
 * The warnings of the health model: conditions that cause no outage yet, each with the command that fixes it. Unlike
 * problems, they do not make a cluster unhealthy.
 */
import { type ClientRejection, reasonOf, rejectionText } from '../client-rejections.ts'
import { enumeration, nodeNames } from '../enumeration.ts'
import type { Millis, NodeId } from '../ids.ts'
import { printable } from '../printable.ts'
import { bytes, count, duration, plural } from '../quantities.ts'
import { rackWarnings } from './rack-warnings.ts'
import type { DiskTrend, Warning, WarningFacts, LossReport } from './warning.ts'

/** A node that is down for this long is unlikely to be merely restarting. */
const longAbsenceMs: Millis = 15 * 60_000
const dayMs: Millis = 24 * 3_600_000
/** The shortest observation from which growth is extrapolated, so that a single burst causes no warning. */
const minObservedMs: Millis = 5 * 60_000
/** A broker leads too many partitions if it has this multiple of the average, and at least this many more. */
const leaderImbalance = { factor: 1.5, surplus: 10 } as const
const maxNamedTopics = 3

/** Returns the warnings, the most urgent first. */
export function healthWarnings(facts: WarningFacts): readonly Warning[] {
  return [
    ...lossWarning(facts.losses),
    ...openPortWarnings(facts),
    ...facts.disks.flatMap(diskWarning),
    ...absenceWarnings(facts),
    ...rackWarnings(facts),
    ...leaderWarning(facts),
    ...facts.inMaintenance.map(maintenanceWarning),
    ...rejectionWarning(facts.rejections ?? []),
  ]
}

/** Returns a warning from the most complete report, because brokers keep different parts of the metadata log. */
export function lossWarning(reports: readonly LossReport[]): readonly Warning[] {
  const [report] = reports.filter(({ lossCount }) => lossCount > 0).sort((a, b) => b.lossCount - a.lossCount)
  if (report === undefined) return []
  const { lossCount, lossAgeMs, lossPartitions } = report
  const names = lossPartitions.map(({ topic, partition }) => `${topic}/${partition}`)
  const others = lossCount > names.length ? [`${count(lossCount - names.length)} more`] : []
  const summary = `${plural(lossCount, 'partition')} may have lost acknowledged records`
  const list = names.length === 0 ? '' : `: ${enumeration([...names, ...others])}`
  const time = lossAgeMs < 60_000 ? 'less than a minute' : duration(lossAgeMs)
  const message = `${summary}${list}. No replica was known to be complete at an election ${time} ago. To survive a power loss, set log.flush.before.ack=true on all brokers.`
  return [{ kind: 'possibleLoss', nodes: [], summary, message, command: `samsa explain ${names[0] ?? 'TOPIC'}` }]
}

function openPortWarnings({ openPorts = [] }: WarningFacts): readonly Warning[] {
  return [...new Set(openPorts.map(({ reason }) => reason))].map((reason) => {
    const nodes = openPorts.flatMap((port) => (port.reason === reason ? port.nodeId : []))
    const summary = `An HTTP port of ${nodeNames(nodes)} does not authenticate its clients`
    return {
      kind: 'openPort',
      nodes,
      summary,
      message: `${summary}. ${reason}.`,
      command: 'samsa node start --config FILE',
    }
  })
}

function diskWarning({ nodeId, freeBytes, observedMs, growthBytes, topics }: DiskTrend): readonly Warning[] {
  // A disk that is full already is a problem, and -1 means that the free space is unknown.
  if (freeBytes <= 0 || observedMs < minObservedMs || growthBytes <= 0) return []
  const leftMs = (freeBytes / growthBytes) * observedMs
  if (leftMs > dayMs) return []
  const hourly = (growth: number): string => bytes((growth / observedMs) * 3_600_000)
  const causes = topics.slice(0, maxNamedTopics).map((topic) => `"${topic.name}" (${hourly(topic.growthBytes)})`)
  const summary = `The disk of node ${nodeId} will be full in about ${duration(leftMs)}`
  const cause = causes.length === 0 ? '' : `, mostly from ${enumeration(causes)}`
  return [
    {
      kind: 'diskFilling',
      nodes: [nodeId],
      summary,
      message: `${summary}: ${bytes(freeBytes)} is free, and its replicas grow by ${hourly(growthBytes)} an hour${cause}. Add disk space or nodes, or limit the retention.`,
      command: `samsa config set topic ${topics[0]?.name ?? 'NAME'} retention.bytes=SIZE`,
    },
  ]
}

function absenceWarnings(facts: WarningFacts): readonly Warning[] {
  const { absences, partitions, revivals } = facts
  const longest = new Map<NodeId, Millis>()
  for (const { nodeId, absentMs } of absences) longest.set(nodeId, Math.max(absentMs, longest.get(nodeId) ?? 0))
  return [...longest]
    .filter(([, absentMs]) => absentMs >= longAbsenceMs)
    .sort(([a], [b]) => a - b)
    .map(([id, absentMs]) => {
      const hosted = partitions.filter(({ replicas }) => replicas.includes(id)).length
      const summary = `Node ${id} has been down for at least ${duration(absentMs)}`
      const cost = hosted === 0 ? '' : `, and ${plural(hosted, 'partition lacks', 'partitions lack')} its replica`
      const obstacle = removalObstacle(id, facts)
      const message = `${summary}${cost}. Start it${obstacle === undefined ? ', or remove it if it will not return' : `. ${obstacle}`}.`
      const command =
        revivals.get(id) ??
        (obstacle === undefined ? `samsa cluster decommission ${id}` : 'samsa node start --config FILE')
      return { kind: 'longAbsence', nodes: [id], summary, message, command }
    })
}

/** Returns the reason why `samsa cluster decommission` would reject an absent node, if there is one. */
function removalObstacle(id: NodeId, { brokers, partitions }: WarningFacts): string | undefined {
  const hosted = partitions.filter(({ replicas }) => replicas.includes(id))
  if (hosted.some(({ leader }) => leader < 0)) return 'It cannot be removed while some of its partitions have no leader'
  const targets = brokers.filter(({ fenced, isCordoned }) => !fenced && !isCordoned)
  const canMove = hosted.every(({ replicas }) => targets.some((broker) => !replicas.includes(broker.id)))
  return canMove ? undefined : 'To remove it instead, first add a broker that can take its replicas'
}

function leaderWarning({ brokers, partitions, inMaintenance }: WarningFacts): readonly Warning[] {
  // An imbalance is expected, and cannot be repaired, while a broker is unable to lead.
  if (inMaintenance.length > 0 || brokers.some(({ fenced }) => fenced)) return []
  const ids = brokers.flatMap(({ id, isCordoned }) => (isCordoned ? [] : id))
  const average = partitions.length / ids.length
  const overloaded = (leaders: readonly (NodeId | undefined)[]) => {
    const counts = ids.map((id) => ({ id, led: leaders.filter((leader) => leader === id).length }))
    return counts
      .filter(({ led }) => led >= leaderImbalance.factor * average && led >= average + leaderImbalance.surplus)
      .sort((a, b) => b.led - a.led)[0]
  }
  const busiest = overloaded(partitions.map(({ leader }) => leader))
  if (busiest === undefined) return []
  const isPreferredEven = overloaded(partitions.map(({ replicas }) => replicas[0])) === undefined
  return [
    {
      kind: 'leaderImbalance',
      nodes: [busiest.id],
      summary: 'Leaders are out of balance',
      message: `Node ${busiest.id} leads ${plural(busiest.led, 'partition')}, although an equal share is ${count(average)}.`,
      command: isPreferredEven ? 'samsa leader elect' : 'samsa cluster rebalance',
    },
  ]
}

function maintenanceWarning(id: NodeId): Warning {
  const summary = `Node ${id} is in maintenance mode`
  const message = `${summary}, so the other nodes lead its partitions.`
  return { kind: 'maintenance', nodes: [id], summary, message, command: `samsa cluster maintenance disable ${id}` }
}

function rejectionWarning(rejections: readonly ClientRejection[]): readonly Warning[] {
  const [worst] = rejections.toSorted((a, b) => b.count - a.count)
  if (worst === undefined) return []
  const others = new Set(rejections.map(({ clientId, host, principal }) => `${host} ${principal} ${clientId}`)).size > 1
  const client = `${worst.clientId === '' ? 'a client' : `client "${printable(worst.clientId)}"`} at ${worst.host}`
  const summary = others ? 'Brokers keep rejecting several clients' : 'Brokers keep rejecting a client'
  const message = `Brokers keep rejecting ${client}${others ? ', among others' : ''}. ${rejectionText(worst)}. ${reasonOf(worst.reason).remedy}`
  return [{ kind: 'rejectedClient', nodes: [], summary, message, command: 'samsa clients --rejected' }]
}
