/**
 * Remembers the role by which a fault has selected a node. The fault moves that role to another node, but a repair by
 * the same role must reach the first one. Each node and repair has its own file, so concurrent commands need no lock.
 */
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { repairs } from '../../common/fault-table.ts'
import { createDirectory } from '../../platform/durable-files.ts'
import type { ClusterState, NodeState } from '../local-cluster/cluster-state.ts'
import { type RandomCandidates, targetNodes } from '../local-cluster/node-targets.ts'
import { historiesPath } from './history-file.ts'

export type Repair = (typeof repairs)[number]

const isRole = (word: string): boolean => word === 'controller' || word.includes(':')
const pathOf = ({ dir }: ClusterState, repair: Repair, { id }: NodeState): string =>
  join(historiesPath(dir), `${repair}-${id}.role`)

/** Resolves the targets of a fault that `repair` undoes. Throws Failure. */
export async function faultTargets(
  repair: Repair,
  words: readonly string[],
  state: ClusterState,
  timeoutMs: number,
  candidates?: RandomCandidates,
): Promise<readonly NodeState[]> {
  const targets = await Promise.all(words.map((word) => targetNodes([word], state, timeoutMs, candidates)))
  for (const [index, word] of words.entries()) {
    const node = targets[index]?.[0]
    if (node === undefined || !isRole(word)) continue
    await createDirectory(historiesPath(state.dir))
    await writeFile(pathOf(state, repair, node), word)
  }
  return state.nodes.filter((node) => targets.flat().includes(node))
}

/** Resolves the targets of a repair. A role without a fault selects its current holder. Throws Failure. */
export async function repairTargets(
  repair: Repair,
  words: readonly string[],
  state: ClusterState,
  timeoutMs: number,
): Promise<readonly NodeState[]> {
  const roles = await Promise.all(
    state.nodes.map((node) => readFile(pathOf(state, repair, node), 'utf8').catch(() => undefined)),
  )
  const resolved = words.flatMap((word) =>
    roles.includes(word) ? state.nodes.flatMap(({ id }, index) => (roles[index] === word ? String(id) : [])) : word,
  )
  const candidates = { start: 'down', resume: 'paused', heal: 'running' } as const
  return targetNodes(resolved, state, timeoutMs, candidates[repair])
}

/** Forgets the roles of nodes that have been repaired. */
export async function forgetRoles(repair: Repair, state: ClusterState, nodes: readonly NodeState[]): Promise<void> {
  await Promise.all(nodes.map((node) => rm(pathOf(state, repair, node), { force: true })))
}
