/** Diagnoses a partition: its state, what is wrong, why, and what to do. */
import type { CurrentBroker, CurrentPartition, TopicHistory } from '../../../client/admin/history.ts'
import type { ReplicaStall } from '../../../client/admin/stalled-replicas.ts'
import { nodeNames } from '../../../common/enumeration.ts'
import { problemsOf } from '../../../common/partition-problems.ts'
import type { Style } from '../shared/output.ts'
import { fencingReason, idList, sorted } from '../../../client/admin/history-text.ts'
import { describeStall } from './stalls.ts'
import type { Assessment } from '../../../common/health/assessment.ts'

/** The health of a partition, worst first. */
export type Health = 'offline' | 'underMinIsr' | 'underReplicated' | 'healthy'

/** The diagnosis of a partition. */
export interface Diagnosis {
  readonly health: Health
  readonly style: Style
  /** Leader and in-sync replicas, in one line. */
  readonly text: string
  /** Causes and remedies, one per line; empty for a healthy partition without stalled replicas. */
  readonly advice: readonly string[]
}

/** The context for formatting a diagnosis. */
export interface TextContext {
  readonly topic: string
  readonly stalledReplicas?: readonly ReplicaStall[]
  readonly nodes: Assessment['nodes']
  /** The command that starts a node, if it is a node of a local cluster. */
  startCommand(id: number): string | undefined
  formatTime(timestamp: number): string
}

/** The health of a partition. */
export function healthOf({ state }: CurrentPartition, minInsyncReplicas: number): Health {
  const { leader, replicas, isr, addingReplicas } = state
  const problems = problemsOf(
    { leader: leader ?? -1, replicas: replicas ?? [], isr: isr ?? [], adding: addingReplicas ?? [] },
    minInsyncReplicas,
  )
  return (['offline', 'underMinIsr', 'underReplicated'] as const).find((problem) => problems[problem]) ?? 'healthy'
}

/** Returns the stalled replicas of a partition. They may still be in its ISR. */
export function stallsOf(
  { partition }: CurrentPartition,
  { stalledReplicas = [] }: TextContext,
): readonly ReplicaStall[] {
  return stalledReplicas.filter((stall) => stall.partition === partition)
}

/** Diagnoses a partition. */
export function diagnose(
  partition: CurrentPartition,
  { minInsyncReplicas, brokers }: TopicHistory,
  context: TextContext,
): Diagnosis {
  const health = healthOf(partition, minInsyncReplicas)
  const { isr, replicas, addingReplicas } = partition.state
  const outOfSync = (replicas ?? []).filter((id) => isr?.includes(id) !== true)
  const stalls = stallsOf(partition, context)
  const causes = [
    ...outOfSync.flatMap((id) => describeReplica(id, brokers, partition, context) ?? []),
    ...stalls.flatMap(describeStall),
  ]
  const text = stateText(partition, context)
  switch (health) {
    case 'healthy':
      return { health, style: stalls.length > 0 ? 'yellow' : 'green', text, advice: causes }
    case 'underReplicated': {
      const effect = 'Reads and writes work, but the partition tolerates fewer failures than it should.'
      return {
        health,
        style: 'yellow',
        text,
        advice: [...causes, effect, ...startAdvice(outOfSync, replicas ?? [], brokers, context)],
      }
    }
    case 'underMinIsr': {
      const established = (replicas?.length ?? 0) - (addingReplicas?.length ?? 0)
      const [have, need] = [isr?.length ?? 0, Math.min(minInsyncReplicas, established)]
      const effect = `Writes with acks=all are rejected: min.insync.replicas requires ${need} in-sync replicas, but there ${have === 1 ? 'is' : 'are'} ${have}. Acknowledged records can be read.`
      return {
        health,
        style: 'red',
        text,
        advice: [...causes, effect, ...startAdvice(outOfSync, replicas ?? [], brokers, context)],
      }
    }
    case 'offline':
      return { health, style: 'red', text, advice: [...causes, ...offlineAdvice(partition, brokers, context)] }
  }
}

function stateText({ state, leaderEpoch, leaderSince }: CurrentPartition, { formatTime }: TextContext): string {
  const { leader, isr, replicas } = state
  const since =
    leaderSince.offset < 0
      ? ''
      : ` since ${leaderSince.timestamp < 0 ? `offset ${leaderSince.offset}` : formatTime(leaderSince.timestamp)}`
  const subject =
    leader === null || leader < 0 ? 'no leader' : `node ${leader} ${since === '' ? 'is' : 'has been'} leader`
  const all = isr?.length === replicas?.length ? '' : ` (replicas: ${idList(replicas)})`
  return `${subject}${since} (epoch ${leaderEpoch}). In sync: ${idList(sorted(isr))}${all}.`
}

function describeReplica(
  id: number,
  brokers: readonly CurrentBroker[],
  partition: CurrentPartition,
  context: TextContext,
): string | undefined {
  const broker = brokers.find(({ brokerId }) => brokerId === id)
  const complete = partition.state.elr?.includes(id) === true ? ' It holds all acknowledged records.' : ''
  const since =
    broker === undefined || broker.since.timestamp < 0 ? '' : ` since ${context.formatTime(broker.since.timestamp)}`
  const is = since === '' ? 'is' : 'has been'
  if (broker === undefined || broker.state === 'unregistered')
    return `Node ${id} ${is} unregistered${since}.${complete}`
  if (broker.state === 'fenced')
    return `Node ${id} ${is} fenced${since}${broker.reason === null ? '' : `: ${fencingReason(broker.reason)}`}.${complete}`
  if (broker.isDiskFull)
    return `Node ${id} is alive, but its disk is full or stalled. It resumes when the disk accepts writes.${complete}`
  if (broker.isShuttingDown) return `Node ${id} is shutting down.${complete}`
  // A stalled replica is not catching up, and has its own description.
  if (stallsOf(partition, context).some(({ replica }) => replica === id)) return undefined
  return `Node ${id} ${is} alive${since}, but is out of sync: it is catching up, or cannot keep up. Its log may show why.${complete}`
}

/** Returns the step that brings nodes back. A fenced node may be running, and starting it would then do nothing. */
function revival(ids: readonly number[], names: string, context: TextContext): string {
  const isDead = (id: number): boolean => (context.nodes.find((node) => node.id === id)?.state ?? 'dead') === 'dead'
  if (!ids.every(isDead)) return `resolve the problems of ${names}`
  const commands = ids.map((id) => context.startCommand(id)).filter((command) => command !== undefined)
  return `start ${names}${commands.length === 0 ? '' : ` (${commands.join('; ')})`}`
}

function startAdvice(
  ids: readonly number[],
  replicas: readonly number[],
  brokers: readonly CurrentBroker[],
  context: TextContext,
): string[] {
  const down = ids.filter((id) => brokers.find(({ brokerId }) => brokerId === id)?.state !== 'alive')
  if (down.length === 0) return []
  const hasSpare = context.nodes.some(({ id, state }) => state === 'running' && !replicas.includes(id))
  return [
    `To do: ${revival(down, nodeNames(down), context)}${hasSpare ? ', or move the replicas to other brokers (samsa reassign)' : ''}.`,
  ]
}

function offlineAdvice(
  { partition, state }: CurrentPartition,
  brokers: readonly CurrentBroker[],
  context: TextContext,
): string[] {
  const isAlive = (id: number): boolean => brokers.find(({ brokerId }) => brokerId === id)?.state === 'alive'
  const complete = [...new Set([...(state.isr ?? []), ...(state.elr ?? [])])]
  const last = state.lastKnownElr ?? []
  const replicas = state.replicas ?? []
  const down = replicas.filter((id) => !isAlive(id))
  if (complete.length === 0 && replicas.length > 1 && (down.length === 0 || last.some(isAlive)))
    return [
      'Nothing can be written or read.',
      'No replica is known to hold all acknowledged records. The controller compares the logs of the live replicas, and elects the most complete one within seconds.',
    ]
  const candidates = complete.length > 0 ? complete : down
  const isLossCertain = candidates.length === 0
  const oneOf = (ids: readonly number[]): string => (ids.length === 1 ? nodeNames(ids) : `one of ${nodeNames(ids)}`)
  const start = `To do: ${revival(candidates, oneOf(candidates), context)}`
  const remedy = isLossCertain
    ? 'The only replica has started without its previous data directory. If that directory still exists, restore it and restart the node first.'
    : complete.length === 0
      ? `To do: ${revival(down, nodeNames(down), context)}. No replica is known to hold all acknowledged records, so the controller waits to compare their logs.`
      : `${start}. ${complete.length === 1 ? 'It' : 'The first one'} becomes leader, and nothing is lost.`
  const others = replicas.filter((id) => !complete.includes(id) && isAlive(id))
  const unclean = `samsa leader elect --unclean --topics ${context.topic} --partition ${partition}`
  const lastResort =
    others.length === 0
      ? []
      : [
          `${isLossCertain ? 'To do' : 'Only if that is impossible'}: "${unclean}" makes ${others.length === 1 ? nodeNames(others) : `whichever of ${nodeNames(others)} has the most complete log`} leader. Records that only other replicas have are LOST.`,
        ]
  return ['Nothing can be written or read.', remedy, ...lastResort]
}
