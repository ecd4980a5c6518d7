/** `--racks`: spreads the nodes of a local cluster over racks. */
import { addTo } from '../../common/lists.ts'
import { plural } from '../../common/quantities.ts'
import { usageFailure } from '../common/failure.ts'
import { InvalidValue } from '../common/values.ts'
import type { NodeState } from './cluster-state.ts'

const letters = 'abcdefghijklmnopqrstuvwxyz'

/** Parses `a,b,c`, or a number of racks. The names must not contain the separators of `chaos split`. */
export function rackNames(text: string): readonly string[] {
  const count = /^\d+$/.test(text) ? Number(text) : undefined
  if (count !== undefined && count >= 1 && count <= letters.length) return [...letters.slice(0, count)]
  const names = text.split(',').map((name) => name.trim())
  if (count === undefined && names.every((name) => /^[\w.-]+$/.test(name)) && new Set(names).size === names.length)
    return names
  throw new InvalidValue(
    `Use a number up to ${letters.length}, or different names of letters, digits, ".", "_" and "-", such as a,b,c.`,
  )
}

export const racksOption = [
  '--racks <names>',
  'spread the nodes over these racks in turn: a,b,c, or a number of racks',
  rackNames,
] as const

/**
 * Assigns the brokers, and then any dedicated controllers, to `racks` in turn. Without `racks`, a new broker joins the
 * rack with the fewest brokers. Throws Failure.
 */
export function withRacks(nodes: readonly NodeState[], racks: readonly string[] | undefined): readonly NodeState[] {
  const brokers = nodes.filter(({ port }) => port !== null)
  if (racks !== undefined) {
    if (racks.length > brokers.length)
      throw usageFailure(`${racks.length} racks need as many brokers, but the cluster has ${brokers.length}.`)
    const controllers = nodes.filter(({ port }) => port === null)
    const turnOf = (node: NodeState): number => (node.port === null ? controllers : brokers).indexOf(node)
    return nodes.map((node) => ({ ...node, rack: racks[turnOf(node) % racks.length] }))
  }
  const sizes = new Map([...nodesByRack(brokers)].map(([rack, ids]) => [rack, ids.length]))
  return nodes.map((node) => {
    const [smallest] = [...sizes].sort(([, a], [, b]) => a - b)
    if (node.rack !== undefined || smallest === undefined) return node
    sizes.set(smallest[0], smallest[1] + 1)
    return { ...node, rack: smallest[0] }
  })
}

interface PlacedNode {
  readonly id: number
  readonly rack?: string | null | undefined
}

/** Returns the ids of the nodes in each rack. */
export function nodesByRack(nodes: readonly PlacedNode[]): ReadonlyMap<string, readonly number[]> {
  const racks = new Map<string, number[]>()
  for (const { id, rack } of nodes) if (typeof rack === 'string') addTo(racks, rack, id)
  return racks
}

/** Describes a cluster as in "6 nodes in racks a (1, 4), b (2, 5), c (3, 6)". */
export function layoutText(nodes: readonly PlacedNode[], noun = 'node'): string {
  const racks = Array.from(nodesByRack(nodes), ([rack, ids]) => `${rack} (${ids.join(', ')})`)
  const where = racks.length === 0 ? '' : ` in ${racks.length === 1 ? 'rack' : 'racks'} ${racks.join(', ')}`
  return `${plural(nodes.length, noun)}${where}`
}
