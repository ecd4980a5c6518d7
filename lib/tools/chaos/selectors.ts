/** Resolves the words that select the nodes of a fault or a repair: ids, and the selectors in `selectorWords`. */
import type { NodeId } from '../../common/ids.ts'
import { systemClock, systemRandom } from '../../common/system-deps.ts'
import { delay } from '../../io/delay.ts'
import { exit, Failure, noSuchPartition, usageFailure } from '../common/failure.ts'
import type { FaultNodes } from './fault-nodes.ts'

/** The node selectors other than ids, with descriptions for shell completion. */
export const selectorWords: Readonly<Record<string, string>> = {
  controller: 'the active controller',
  random: 'a random node to which the action applies',
  'leader:': 'the leader of TOPIC/PARTITION',
  'coordinator:': 'the coordinator of GROUP',
  'rack:': 'every node in a rack',
  all: 'every node',
}

/** The nodes that `random` chooses from for each purpose, and whether a role must first leave a node that is down. */
const purposes = {
  fault: { state: 'running', candidate: 'node is running', needsLiveHolder: true },
  brokerFault: { state: 'running', candidate: 'broker is running', needsLiveHolder: true },
  disk: { state: 'running', candidate: 'node is running', needsLiveHolder: false },
  heal: { state: 'running', candidate: 'node is running', needsLiveHolder: false },
  resume: { state: 'paused', candidate: 'node is paused', needsLiveHolder: false },
  start: { state: 'gone', candidate: 'node is down', needsLiveHolder: false },
} as const

/** The kind of action for which nodes are selected. */
export type Purpose = keyof typeof purposes

const pollMs = 50

/** Whether a word selects a node by a role that a fault can move to another node. */
export function isRole(word: string): boolean {
  return /^(controller$|leader:.|coordinator:.)/.test(word)
}

/** Resolves words to node ids, without duplicates and in the order of the members. Throws Failure. */
export async function selectNodes(
  nodes: FaultNodes,
  words: readonly string[],
  purpose: Purpose,
): Promise<readonly NodeId[]> {
  const selected = (await Promise.all(words.map((word) => select(nodes, word, purpose)))).flat()
  for (const id of selected) nodes.requireNode(id)
  return nodes.members.map(({ id }) => id).filter((id) => selected.includes(id))
}

async function select(nodes: FaultNodes, word: string, purpose: Purpose): Promise<readonly NodeId[]> {
  const ids = nodes.members.map(({ id }) => id)
  if (word === 'all') return ids
  if (word === 'random') return randomNode(nodes, purpose)
  if (word.startsWith('rack:')) return nodesInRack(nodes, word.slice('rack:'.length))
  if (isRole(word)) return [await awaitHolder(nodes, word, purpose)]
  if (/^\d{1,10}$/.test(word)) return [Number(word)]
  throw usageFailure(
    `"${word}" is not a node.`,
    `Use an id (${ids.join(', ')}), "controller" for the active one, "leader:TOPIC/PARTITION", "coordinator:GROUP", "rack:NAME", "random" or "all".`,
  )
}

/** Returns the nodes of a rack. Throws Failure if there is none. */
export function nodesInRack({ members }: FaultNodes, name: string): readonly NodeId[] {
  const ids = members.flatMap(({ id, rack }) => (rack === name ? id : []))
  if (ids.length > 0) return ids
  const racks = [...new Set(members.flatMap(({ rack }) => rack ?? []))]
  throw new Failure(exit.notFound, `no node is in rack "${name}".`, {
    advice:
      racks.length === 0 ? 'Start the cluster with racks, as in --racks a,b,c.' : `The racks are ${racks.join(', ')}.`,
  })
}

async function randomNode(nodes: FaultNodes, purpose: Purpose): Promise<readonly NodeId[]> {
  const [states, { state, candidate }] = [await nodes.states(), purposes[purpose]]
  const eligible = nodes.members.filter(
    ({ id, isBroker }) => states.get(id) === state && (isBroker || purpose !== 'brokerFault'),
  )
  const chosen = eligible[systemRandom.below(Math.max(1, eligible.length))]
  if (chosen !== undefined) return [chosen.id]
  const paused = purpose === 'fault' ? nodes.members.find(({ id }) => states.get(id) === 'paused') : undefined
  const consequence = paused === undefined ? 'Nothing was changed.' : `Node ${paused.id}, which is paused, is used.`
  nodes.tolerate(new Failure(exit.conflict, `no ${candidate}, so "random" cannot choose one.`), consequence)
  return paused === undefined ? [] : [paused.id]
}

/**
 * Returns the node that holds a role. A node that was just killed keeps its roles until the cluster notices, so a
 * second fault would hit the same node without effect. A fault therefore waits as long as the role can still move.
 */
async function awaitHolder(nodes: FaultNodes, role: string, purpose: Purpose): Promise<NodeId> {
  const deadline = systemClock.monotonic() + nodes.timeoutMs
  const voters = nodes.members.filter(({ isVoter }) => isVoter)
  for (let id: NodeId | undefined; ; await delay(systemClock, pollMs)) {
    let hasSuccessor = true
    const last = id
    // A partition whose only in-sync replica is down loses its leader during the wait.
    id = await holderOf(nodes, role).catch((error: unknown) => {
      if (last === undefined) throw error
      hasSuccessor = false
      return last
    })
    const states = await nodes.states()
    if (id !== undefined && (states.get(id) !== 'gone' || !purposes[purpose].needsLiveHolder)) return id
    const hasQuorum = voters.filter((voter) => states.get(voter.id) === 'running').length > voters.length / 2
    if (hasQuorum && hasSuccessor && systemClock.monotonic() < deadline) continue
    if (id === undefined) throw new Failure(exit.unreachable, 'no broker knows an active controller.')
    nodes.warn(`"${role}" selects node ${id}, which is down, because no other node has taken over.`)
    return id
  }
}

async function holderOf(nodes: FaultNodes, role: string): Promise<NodeId | undefined> {
  if (role === 'controller') return nodes.controller()
  const [, topic, number] = /^leader:(.+?)(?:\/(\d{1,9}))?$/.exec(role) ?? []
  if (topic === undefined) return nodes.coordinator(role.replace('coordinator:', ''))
  const leaders = await nodes.leaders(topic)
  if (number === undefined && leaders.length > 1)
    nodes.tolerate(
      usageFailure(`topic "${topic}" has ${leaders.length} partitions.`, `Specify one, such as leader:${topic}/0.`),
      'Partition 0 is used.',
    )
  const partition = Number(number ?? 0)
  const leader = leaders[partition]
  if (leader === undefined) throw noSuchPartition(topic, partition, leaders.length)
  if (leader >= 0) return leader
  throw new Failure(exit.unreachable, `partition ${partition} of topic "${topic}" has no leader at the moment.`, {
    advice: 'You can select a node by its id.',
  })
}
