/**
 * Maintenance mode keeps all leadership away from one node. It is stored as a cluster-wide config, so it outlasts the
 * node's restarts, can be changed while the node is down, and is ignored by earlier releases.
 */
import type { NodeId } from './ids.ts'

/** The name of the config. It is a list, so that APPEND and SUBTRACT can change it atomically. */
export const maintenanceConfig = 'samsa.maintenance.nodes'

/** Parses the value of the config. */
export function maintenanceNodes(text: string | null | undefined): readonly NodeId[] {
  return (text ?? '').split(',').flatMap((member) => (/^\d+$/.test(member.trim()) ? Number(member) : []))
}
