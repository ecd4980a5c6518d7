/** `samsa quorum …` */
import type { Cluster } from '../../../client/cluster.ts'
import {
  addRaftVoter,
  describeQuorum,
  type NewVoter,
  type QuorumDescription,
  removeRaftVoter,
  transferLeadership,
} from '../../../client/admin/quorum.ts'
import { parseAddress } from '../../../common/address.ts'
import { leaderTime, quorumListing } from '../../../client/admin/quorum-liveness.ts'
import { nodeNames } from '../../../common/enumeration.ts'
import { toleratedFailures } from '../../../common/stop-safety.ts'
import { describeLiveQuorum } from '../shared/cluster-health.ts'
import type { QuorumDescribeFlags } from './flags.ts'
import { describeFromController } from './from-controller.ts'
import { readState, withNodes } from '../../local-cluster/cluster-state.ts'
import { type DryRunFlags, permission, showPreview } from '../shared/dry-run.ts'
import { bootstrapOf, withCluster } from '../shared/with-cluster.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { updateState } from '../../local-cluster/directory-lock.ts'
import { parseVoter, peerAddress } from '../../local-cluster/node-config.ts'
import { metadataLag, quorumReplicas } from '../status/shared-view.ts'
import type { ClientFlags } from '../shared/base-command.ts'
import { duration, plural } from '../../../common/quantities.ts'
import { print, printJson, styled, table } from '../shared/output.ts'
import { unlessAlreadyDone } from '../../common/change.ts'
import { ResponseError } from '../../../client/errors.ts'

/** Shows leader, voters and observers, with their positions. */
export async function quorumDescribe(flags: QuorumDescribeFlags): Promise<void> {
  const { bootstrapController: controllers } = flags
  if (controllers !== undefined && (flags.bootstrap ?? flags.bootstrapServer) !== undefined)
    throw usageFailure('--bootstrap and --bootstrap-controller cannot be used together.', 'Use one of them.')
  const target =
    controllers === undefined ? flags : { ...flags, bootstrap: controllers, addressFlag: '--bootstrap-controller' }
  return withCluster(target, async (cluster, timeoutMs) => {
    const { quorum, liveNodes } = await (controllers === undefined
      ? describeLiveQuorum(cluster, 'recent', timeoutMs)
      : describeFromController(cluster, timeoutMs))
    const now = leaderTime(quorum)
    const replicas = quorumReplicas(quorum).map((replica) => ({
      id: replica.id,
      role: replica.role,
      live: liveNodes.has(replica.id),
      address: replica.address,
      directoryId: replica.directoryId,
      logEndOffset: replica.logEndOffset < 0 ? null : replica.logEndOffset,
      lag: replica.logEndOffset < 0 ? null : metadataLag(quorum, replica.logEndOffset),
      lastFetchMsAgo: replica.role === 'leader' ? 0 : ago(now, replica.lastFetchTimestamp),
      lastCaughtUpMsAgo: replica.role === 'leader' ? 0 : ago(now, replica.lastCaughtUpTimestamp),
    }))
    const { leaderId, leaderEpoch, highWatermark } = quorum
    const voters = quorum.voters.map(({ id }) => id)
    const failures = toleratedFailures(voters, liveNodes)
    if (flags.json === true)
      return printJson({ leaderId, leaderEpoch, highWatermark, toleratedFailures: failures, replicas })
    const down = voters.filter((id) => !liveNodes.has(id))
    const outage =
      down.length === 0 ? '' : `, of which ${nodeNames(down)} ${down.length === 1 ? 'is' : 'are'} down or behind`
    print(
      `Leader node ${leaderId}, epoch ${leaderEpoch}, high watermark ${highWatermark}, ${plural(voters.length, 'voter')}${outage}. The quorum survives ${failures === 0 ? 'no failure' : `the failure of ${plural(failures, 'voter')}`}.`,
    )
    print(
      table(
        ['NODE', 'ROLE', 'ADDRESS', 'OFFSET', 'LAG', 'FETCHED', 'CAUGHT UP', 'DIRECTORY'],
        replicas.map((replica) => [
          replica.id,
          styled(replica.role, replica.role === 'leader' ? 'green' : replica.role === 'voter' ? 'bold' : 'dim'),
          replica.address ?? '-',
          replica.logEndOffset ?? '-',
          replica.lag ?? '-',
          formatAge(replica.role, replica.lastFetchMsAgo),
          formatAge(replica.role, replica.lastCaughtUpMsAgo),
          replica.directoryId,
        ]),
      ),
    )
  })
}

function ago(now: number, timestamp: number): number | null {
  return timestamp < 0 ? null : Math.max(0, now - timestamp)
}

function formatAge(role: string, ms: number | null): string {
  return role === 'leader' ? '-' : ms === null ? 'never' : `${duration(ms)} ago`
}

/** Makes an observer a voter. `text` is its id, or ID@HOST:PORT:DIRECTORY if the cluster does not know its address. */
export async function quorumAddVoter(text: string, flags: DryRunFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const voter = await resolveVoter(text, cluster, flags, timeoutMs)
    if (flags.dryRun === true) {
      const { leaderId, leaderEpoch, voters } = await describeQuorum(cluster, timeoutMs)
      const json = { leaderId, leaderEpoch, voters: [...voters.map(({ id }) => id), voter.id] }
      const notChecked = ['whether it has caught up with the metadata log', permission]
      return showPreview({ json, would: [`make node ${voter.id} a voter.`], notChecked }, flags)
    }
    await addRaftVoter(cluster, voter, timeoutMs).catch(async (error: unknown) => {
      if (!(error instanceof ResponseError) || error.error !== 'DUPLICATE_VOTER') throw error
      // Another process may have been faster, but a voter with another directory is a different replica.
      const { voters } = await describeQuorum(cluster, timeoutMs)
      if (!voters.some(({ id, directoryId }) => id === voter.id && directoryId === voter.directoryId)) throw error
    })
    await storeVote(flags, voter.id, true)
    return showVoters(cluster, flags, timeoutMs, `Node ${voter.id} is now a voter`)
  })
}

/** Removes a voter. `text` is its id, or ID@HOST:PORT:DIRECTORY if several voters have that id. */
export async function quorumRemoveVoter(text: string, flags: DryRunFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const given = parseVoter(text)
    const id = given?.id ?? parseNodeId(text)
    const quorum = await describeQuorum(cluster, timeoutMs)
    const member = quorum.voters.find((replica) => replica.id === id)
    if (given === undefined && member === undefined) throw notVoterFailure(id, quorum)
    if (quorum.voters.length === 1 && member !== undefined)
      throw new Failure(exit.conflict, `node ${id} is the only voter, and a quorum needs at least one.`, {
        advice: 'Add another voter first: "samsa quorum add-voter NODE".',
      })
    if (flags.dryRun === true) {
      const { leaderId, leaderEpoch, voters } = quorum
      const json = { leaderId, leaderEpoch, voters: voters.flatMap((replica) => (replica.id === id ? [] : replica.id)) }
      return showPreview({ json, would: [`make node ${id} an observer.`], notChecked: [permission] }, flags)
    }
    const directoryId = given?.directoryId ?? member?.directoryId ?? ''
    const removal = removeRaftVoter(cluster, id, directoryId, timeoutMs)
    await (directoryId === member?.directoryId ? unlessAlreadyDone('VOTER_NOT_FOUND', removal) : removal)
    await storeVote(flags, id, false)
    return showVoters(cluster, flags, timeoutMs, `Node ${id} is no longer a voter`)
  })
}

/** Transfers leadership of the quorum to a voter. */
export async function quorumTransfer(text: string, flags: DryRunFlags): Promise<number> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const id = parseNodeId(text)
    const quorum = await describeQuorum(cluster, timeoutMs)
    if (!quorum.voters.some((replica) => replica.id === id)) throw notVoterFailure(id, quorum)
    const changed = quorum.leaderId !== id
    if (flags.dryRun === true) {
      const json = { leaderId: id, leaderEpoch: quorum.leaderEpoch, changed }
      const would = changed ? [`transfer leadership from node ${quorum.leaderId} to node ${id}.`] : []
      showPreview({ json, would, notChecked: ['whether node ' + id + ' wins the election', permission] }, flags)
      return exit.ok
    }
    const { leaderId, leaderEpoch } = changed ? await transferLeadership(cluster, id, timeoutMs) : quorum
    if (flags.json === true) printJson({ leaderId, leaderEpoch, changed })
    else if (leaderId !== id)
      print(`Node ${leaderId} won the election instead of node ${id}, and is leader in epoch ${leaderEpoch}.`)
    else
      print(
        changed
          ? `Node ${leaderId} is now leader, in epoch ${leaderEpoch}.`
          : `Node ${leaderId} is already leader, in epoch ${leaderEpoch}.`,
      )
    return leaderId === id ? exit.ok : exit.conflict
  })
}

/** Records in the state of a local cluster whether the node should be a voter at its next start. */
export async function storeVote(flags: ClientFlags, id: number, votes: boolean): Promise<void> {
  const { state } = await bootstrapOf(flags)
  if (state?.nodes.some((node) => node.id === id) === true)
    await updateState(state.dir, (now) => withNodes(now, [id], () => ({ votes })))
}

async function showVoters(cluster: Cluster, flags: ClientFlags, timeoutMs: number, what: string): Promise<void> {
  const { leaderId, leaderEpoch, voters } = await describeQuorum(cluster, timeoutMs)
  const ids = voters.map(({ id }) => id)
  if (flags.json === true) printJson({ leaderId, leaderEpoch, voters: ids })
  else print(`${what}. Voters: ${ids.join(', ')}.`)
}

function parseNodeId(text: string): number {
  if (/^\d{1,10}$/.test(text)) return Number(text)
  throw usageFailure(`"${text}" is not a node id.`, 'Use its id, or ID@HOST:PORT:DIRECTORY.')
}

function notVoterFailure(id: number, { voters, observers }: QuorumDescription): Failure {
  const isObserver = observers.some((replica) => replica.id === id)
  const advice = isObserver
    ? `It is an observer. "samsa quorum add-voter ${id}" makes it a voter.`
    : '"samsa quorum describe" shows voters and observers.'
  return new Failure(
    exit.notFound,
    `node ${id} is not a voter. Voters: ${voters.map((replica) => replica.id).join(', ')}.`,
    {
      advice,
    },
  )
}

/** Looks up a new voter's directory id among the observers. Its address may also come from the local cluster state. */
async function resolveVoter(text: string, cluster: Cluster, flags: ClientFlags, timeoutMs: number): Promise<NewVoter> {
  const given = parseVoter(text)
  if (given !== undefined) return given
  const id = parseNodeId(text)
  const describe = (): Promise<QuorumDescription> => describeQuorum(cluster, timeoutMs)
  const { voters, observers } = await quorumListing(describe, id, cluster.deps.clock, timeoutMs)
  if (voters.some((replica) => replica.id === id)) throw new Failure(exit.conflict, `node ${id} is already a voter.`)
  const member = observers.find((replica) => replica.id === id)
  const local = (await readState(flags.dir))?.nodes.find((replica) => replica.id === id)
  if (member === undefined) {
    const advice =
      local === undefined
        ? 'Start more nodes with "samsa up --nodes N".'
        : `If it is down, start it with "samsa chaos start ${id}".`
    throw new Failure(exit.notFound, `node ${id} is not an observer, so it cannot become a voter.`, {
      advice,
    })
  }
  if (local !== undefined && !local.roles.includes('controller')) {
    throw new Failure(exit.conflict, `node ${id} is a broker only, so it cannot become a voter.`, {
      advice: 'Its process.roles must include "controller".',
    })
  }
  const address = parseAddress(member.address ?? (local === undefined ? '' : peerAddress(local)))
  if (address === undefined)
    throw usageFailure(
      `the peer address of node ${id} is unknown.`,
      `Specify it: samsa quorum add-voter ${id}@HOST:PORT:${member.directoryId}`,
    )
  return { id, directoryId: member.directoryId, address }
}
