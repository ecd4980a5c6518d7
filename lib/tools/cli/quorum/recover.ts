/** `samsa quorum recover`: makes a stopped node the only voter, after a restore or the loss of the majority. */
import { nodeNames } from '../../../common/enumeration.ts'
import { plural } from '../../../common/quantities.ts'
import type { RecoveryPlan } from '../../../node/start/disk/quorum-recovery.ts'
import { createStoppedNode, isNodeDirectory, type StoppedNode } from '../../../node/start/disk/stopped-node.ts'
import type { RecoverFlags } from './flags.ts'
import { print, printJson, table } from '../shared/output.ts'
import { isoTime } from '../shared/time.ts'
import { withStoppedNode } from '../shared/stopped-directory.ts'
import { messageOf } from '../../../common/errors.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'

const maxListedPartitions = 20

/** Prints the recovery plan, and executes it if --execute is given. */
export async function quorumRecover(flags: RecoverFlags): Promise<void> {
  const { data, metadataFrom, nodeId } = flags
  if (nodeId !== undefined) return recoverIntoNewDirectory(nodeId, flags)
  await withStoppedNode(data, (node) =>
    metadataFrom === undefined
      ? recover(node, node, flags)
      : withStoppedNode(metadataFrom, (source) => recover(node, source, flags)),
  )
}

async function recoverIntoNewDirectory(nodeId: number, flags: RecoverFlags): Promise<void> {
  const { data, metadataFrom, execute } = flags
  if (metadataFrom === undefined) throw usageFailure('--node-id needs --metadata-from.')
  if (await isNodeDirectory(data))
    throw new Failure(exit.conflict, `directory "${data}" already has the data of a node.`, {
      advice: 'Specify a new directory, or omit --node-id.',
    })
  await withStoppedNode(metadataFrom, async (source) => {
    // Reject an unsuitable source before the directory is created.
    await source.planRecovery(source)
    const node = await createStoppedNode(execute === true ? data : undefined, nodeId, source).catch(
      (cause: unknown) => {
        throw new Failure(exit.failed, `cannot create the directory "${data}": ${messageOf(cause)}`, { cause })
      },
    )
    await recover(node, source, flags).finally(() => node.close())
  })
}

async function recover(node: StoppedNode, source: StoppedNode, flags: RecoverFlags): Promise<void> {
  const recovery = await node.planRecovery(source)
  const { plan } = recovery
  const executed = flags.execute === true
  if (executed) await recovery.execute(Date.now())
  if (flags.json === true) return printJson({ executed, ...plan })
  print([...planLines(plan), '', ...(executed ? nextSteps(plan) : confirmation(plan))].join('\n'))
}

function planLines({ clusterId, nodeId, removedVoters, metadata, topics, partitions, atRisk }: RecoveryPlan): string[] {
  const removed = removedVoters.map(({ id }) => id)
  const time = metadata.timestamp < 0 ? '' : `, last changed at ${isoTime(metadata.timestamp)}`
  const listed = atRisk
    .slice(0, maxListedPartitions)
    .map(({ topic, partition, replicas, complete }) => [
      `${topic}/${partition}`,
      replicas.join(', '),
      complete.join(', ') || 'none',
    ])
  return [
    `Node ${nodeId} becomes the only voter of cluster ${clusterId}.`,
    ...(removed.length === 0
      ? []
      : [`The voter set no longer includes ${nodeNames(removed)}, and the old quorum is fenced.`]),
    `The metadata is taken from node ${metadata.nodeId}: ${plural(topics, 'topic')} up to offset ${metadata.endOffset}${time}.`,
    '',
    'What may be lost:',
    '- Changes of topics, configs, users and ACLs that are not in this metadata, and records that were written while this node was down.',
    ...(metadata.isTruncated ? ['- The end of this metadata log is corrupt, and is discarded.'] : []),
    ...(atRisk.length === 0
      ? [`- In this metadata, node ${nodeId} has all acknowledged records of ${plural(partitions, 'partition')}.`]
      : [
          `- Node ${nodeId} does not have all records of ${atRisk.length} of ${plural(partitions, 'partition')}. They depend on other brokers:`,
          table(['PARTITION', 'REPLICAS', 'LAST COMPLETE'], listed),
          ...(atRisk.length > listed.length ? [`(${atRisk.length - listed.length} more; --json lists all)`] : []),
        ]),
  ]
}

function confirmation({ nodeId }: RecoveryPlan): string[] {
  return [
    'The quorum was not changed. If several directories have survived, run this command on each, and choose the highest offset.',
    `Stop all other nodes, copy the directory of node ${nodeId}, and then add --execute.`,
  ]
}

function nextSteps({ nodeId }: RecoveryPlan): string[] {
  return [
    'The quorum was recovered. Next steps:',
    `1. Start node ${nodeId} with the controller role, and then all other nodes that still have their disks.`,
    '2. Start the lost nodes, and any node that stays out because it has another history, with empty directories.',
    '3. Check the voters with "samsa quorum describe", and add missing ones with "samsa quorum add-voter".',
    '4. Restart the clients. The brokers repair group offsets, transactions and schema ids themselves.',
    'While a partition has fewer than min.insync.replicas replicas, it rejects acks=all and may hold back its newest records.',
  ]
}
