/**
 * Assembles the metadata quorum of a node from its log replica, its controller, and its client for controller requests.
 */
import type { Millis, Uuid } from '../../common/ids.ts'
import { parseVoters } from '../../config/quorum-addresses.ts'
import { type BrokerConfig, explicit, peerListenerOf } from '../../config/resolve.ts'
import type { Introduction } from '../rpc/introduction.ts'
import type { PeerIdentity } from '../rpc/types.ts'
import { PeerView } from '../liveness/peer-view.ts'
import { ActiveController } from './active-controller.ts'
import { ClusterQuorum, type NodeQuorum } from './quorum.ts'
import { openReplica } from './replica.ts'
import { checkQuorumMsOf, type ReplicaOptions, type ReplicaDeps } from './replica-options.ts'
import type { VoterCheck } from './quorum-requests.ts'
import { voterAddressProblem } from './voter-address.ts'
import { VoterJoin, type VotingHistory } from './voter-join.ts'
import type { TimeSpan } from '../../common/data-age.ts'

/** The identity and settings of the node. */
export interface OpenOptions extends Pick<
  ReplicaOptions,
  'self' | 'clusterId' | 'epochId' | 'initialVoters' | 'bootstrap' | 'times'
> {
  readonly incarnationId: Uuid
  /** Whether the node may vote, which requires "controller" in process.roles. */
  readonly isController: boolean
  readonly config: BrokerConfig
  /** The periods in which stored state has not aged. */
  readonly savedPeriods?: readonly TimeSpan[] | undefined
}

/** Dependencies of the quorum. */
export interface OpenDeps extends ReplicaDeps {
  /** Asks the node at an address who it is. Resolves with undefined if there is no response. */
  readonly askIntroduction: (address: string, timeoutMs: Millis) => Promise<Introduction | undefined>
  readonly votingHistory: VotingHistory
}

/** Restores the replica and joins the quorum. Throws StorageError, RestoreError and UnknownFormatError. */
export async function openQuorum(options: OpenOptions, deps: OpenDeps): Promise<NodeQuorum> {
  const { self, config, isController, clusterId, initialVoters, bootstrap } = options
  const { clock, random, logger, peers } = deps
  const fetchTimeoutMs: Millis = config['controller.quorum.fetch.timeout.ms']
  const replica = await openReplica(
    {
      self,
      clusterId,
      epochId: options.epochId,
      initialVoters,
      bootstrap,
      times: {
        electionMs: config['controller.quorum.election.timeout.ms'],
        fetchTimeoutMs,
        checkQuorumMs: checkQuorumMsOf(config),
        ...options.times,
      },
      maxFetchBytes: config['controller.quorum.fetch.max.bytes'],
      maxSnapshotChunkBytes: config['controller.quorum.fetch.snapshot.max.bytes'],
      snapshotBytes: config['metadata.log.max.record.bytes.between.snapshots'],
      snapshotIntervalMs: config['metadata.log.max.snapshot.interval.ms'],
      eventRetention: {
        ms: config['samsa.events.retention.ms'],
        bytes: config['samsa.events.retention.bytes'],
        savedPeriods: options.savedPeriods,
      },
    },
    deps,
  )
  const checkVoter: VoterCheck = async (voter, timeoutMs) =>
    voterAddressProblem(voter, clusterId, await deps.askIntroduction(voter.address, timeoutMs))
  const peerView = new PeerView<PeerIdentity>(config['broker.session.timeout.ms'])
  const controller = new ActiveController({ nodeId: self.id, config }, { ...deps, replica, peerView, checkVoter })
  const requestTimeoutMs: Millis = config['controller.quorum.request.timeout.ms']
  const peerListener = peerListenerOf(config)
  const quorum = new ClusterQuorum(
    { nodeId: self.id, incarnationId: options.incarnationId, peerListener, requestTimeoutMs },
    { replica, controller, peers, peerView, clock, turns: deps.turns, random, logger },
  )
  if (!isController) return quorum
  const join = new VoterJoin({ self, autoJoin: joinsVoters(options) }, quorum, deps)
  quorum.beforeClose(() => join.close())
  return quorum
}

/**
 * Whether the controller joins the voter set automatically. Unless this is configured explicitly, it joins if it is one
 * of several listed voters.
 */
function joinsVoters({ self, config }: OpenOptions): boolean {
  const key = 'controller.quorum.auto.join.enable'
  const listed = parseVoters(config['controller.quorum.voters'])
  if (config[explicit].has(key) || listed.problem !== undefined || listed.voters.length < 2) return config[key]
  return listed.voters.some(({ id }) => id === self.id)
}
