/** Starts a cluster of several nodes in this process, in which a busy machine causes no failover. */
import { type Cluster, type ClusterOptions, createCluster } from '../../lib/tools/testing/index.ts'
import { patientDetectors } from './failure-detectors.ts'

/** Calls `createCluster`. A single node has no failovers, so its configs stay as they are. */
export function createPatientCluster(options: ClusterOptions = {}): Promise<Cluster> {
  const { nodes = 1, set } = options
  return createCluster(nodes > 1 ? { ...options, set: { ...patientDetectors, ...set } } : options)
}
