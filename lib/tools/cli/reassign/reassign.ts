/** `samsa reassign …` */
import type { ReassignCancelFlags, ReassignExecuteFlags, ReassignPlanFlags, ReassignStatusFlags } from './flags.ts'
import type { Cluster } from '../../../client/cluster.ts'
import type { ResponseError } from '../../../client/errors.ts'
import { listReassignments, requestMoves } from '../../../client/admin/reassignments.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import { waitLimitMs } from '../shared/parsers.ts'
import { permission, showPreview } from '../shared/dry-run.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import { readText } from '../../common/input.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import { bytes, plural } from '../../../common/quantities.ts'
import { print, printJson, say, table } from '../shared/output.ts'
import { parsePlan, planJson } from './plan-file.ts'
import type { Assignment, Move } from '../../../client/reassign/planner.ts'
import { type ReassignmentView, viewReassignments } from '../../../client/admin/reassignment-progress.ts'
import { admitPlan } from './admit-plan.ts'
import { findObstacles, obstacleText } from './obstacles.ts'
import { replicaProgress } from './progress.ts'
import { expectedRejections } from './expected-rejections.ts'
import { formatPartitionKey, keysIn, rejectionFailure, type MoveStates, waitForMoves } from './execution.ts'
import { setThrottleRate, removeThrottle, setThrottle, throttleRate } from './throttle.ts'
import { assignmentsOf, requestedMoves, requestsPlan, type PlanFlags } from '../../reassign/requested-plan.ts'
import { noteGap, requireVisibleReplicas } from '../shared/incomplete.ts'

/** Prints the moves that the flags would cause. */
export async function reassignPlan(flags: ReassignPlanFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const moves = await plannedMoves(cluster, flags, timeoutMs)
    if (flags.json === true) printJson(planJson(moves))
    else if (moves.length === 0) say('No replica needs to move.')
    else {
      print(
        table(
          ['TOPIC', 'PARTITION', 'BEFORE', 'AFTER'],
          moves.map(({ topic, partition, before, replicas }) => [
            topic,
            partition,
            before.join(','),
            replicas.join(','),
          ]),
        ),
      )
      const copies = moves.reduce(
        (sum, { before, replicas }) => sum + replicas.filter((id) => !before.includes(id)).length,
        0,
      )
      say(
        `This changes ${plural(moves.length, 'partition')} and copies ${plural(copies, 'replica')}. To apply it, save the plan and execute it:`,
      )
      say('  samsa reassign plan … --json > plan.json && samsa reassign execute plan.json')
    }
  })
}

/** Executes the plan in a file, or the one that the flags request. */
export async function reassignExecute(file: string | undefined, flags: ReassignExecuteFlags): Promise<number> {
  if (file !== undefined && requestsPlan(flags))
    throw usageFailure('a plan file cannot be used together with planning options.', 'Use one of them.')
  if (file === undefined && !requestsPlan(flags))
    throw usageFailure(
      'no plan was specified.',
      'Pass a plan file ("-" is standard input), or use the options of "samsa reassign plan".',
    )
  const plan = file === undefined ? undefined : parsePlan(await readText(file), file)
  return withCluster(flags, async (cluster, timeoutMs) => {
    const moves =
      plan === undefined ? await plannedMoves(cluster, flags, timeoutMs) : await movesOf(cluster, plan, timeoutMs)
    if (moves.length === 0) {
      if (flags.json === true) printJson({ partitions: [], throttle: null })
      else say('No replica needs to move.')
      return exit.ok
    }
    await admitPlan(cluster, moves, 'allAtOnce', flags, timeoutMs)
    if (flags.dryRun === true) {
      const refused = await expectedRejections(cluster, moves, timeoutMs)
      previewMoves(
        moves.filter((move) => !refused.has(partitionKey(move))),
        flags,
      )
      const [first] = refused
      if (first !== undefined) throw rejectionFailure(first, refused.size)
      return exit.ok
    }
    if (flags.throttle !== undefined) await setThrottle(cluster, flags.throttle, moves, timeoutMs)
    const rejections = await requestMoves(cluster, moves, timeoutMs)
    const accepted = moves.filter((move) => !rejections.has(partitionKey(move)))
    const states = await waitForMoves(cluster, accepted, waitLimitMs(flags.wait), timeoutMs)
    // The list may come from a broker that does not know about the new reassignments yet.
    const isDone = keysIn(states, 'underWay').length === 0
    if (flags.throttle !== undefined && isDone && (await listReassignments(cluster, timeoutMs)).length === 0)
      await removeThrottle(cluster, timeoutMs)
    showExecuted(moves, rejections, states, flags)
    return exitCodeOf(rejections, states, flags)
  })
}

/** Returns the moves that the flags request. Without `--topics`, the user must see every replica that may move. */
async function plannedMoves(cluster: Cluster, flags: PlanFlags, timeoutMs: number): Promise<readonly Move[]> {
  const nodes = (flags.brokers ?? flags.replicationFactor) === undefined ? flags.drain : undefined
  if (flags.topics === undefined) noteGap(await requireVisibleReplicas(cluster, nodes, timeoutMs))
  return requestedMoves(cluster, flags, timeoutMs)
}

function previewMoves(moves: readonly Move[], flags: ReassignExecuteFlags): void {
  const { throttle } = flags
  const would = moves.map(
    ({ topic, partition, before, replicas }) =>
      `move ${topic}/${partition} from brokers ${before.join(',')} to ${replicas.join(',')}.`,
  )
  if (throttle !== undefined && moves.length > 0)
    would.push(`throttle each broker to ${bytes(throttle)}/s until the reassignment completes.`)
  const partitions = moves.map(({ topic, partition, before, replicas }) => ({ topic, partition, before, replicas }))
  showPreview({ json: { partitions, throttle: throttle ?? null }, would, notChecked: [permission] }, flags)
}

/** Converts a plan to moves. Unknown partitions are left for the cluster to reject. */
async function movesOf(cluster: Cluster, plan: readonly Assignment[], timeoutMs: number): Promise<readonly Move[]> {
  const now = new Map(
    (await assignmentsOf(cluster, null, timeoutMs)).map((assignment) => [
      partitionKey(assignment),
      assignment.replicas,
    ]),
  )
  return plan.map((assignment) => ({ ...assignment, before: now.get(partitionKey(assignment)) ?? [] }))
}

function showExecuted(
  moves: readonly Move[],
  rejections: ReadonlyMap<string, ResponseError>,
  states: MoveStates,
  flags: ReassignExecuteFlags,
): void {
  const left = keysIn(states, 'underWay').length
  if (flags.json === true) {
    const partitions = moves.map((move) => {
      const error = rejections.get(partitionKey(move))
      const state = error !== undefined ? 'refused' : (states.get(partitionKey(move)) ?? 'underWay')
      const { topic, partition, before, replicas } = move
      return { topic, partition, before, replicas, state, error: error?.error ?? null, message: error?.message ?? null }
    })
    return printJson({ partitions, throttle: left === 0 ? null : (flags.throttle ?? null) })
  }
  const done = keysIn(states, 'done').length
  if (done > 0) print(`Reassigned ${plural(done, 'partition')}.`)
  if (left === 0) return
  print(
    `${plural(left, 'partition is', 'partitions are')} being reassigned${flags.throttle === undefined ? '' : `, with at most ${bytes(flags.throttle)}/s per broker`}.`,
  )
  const removal = flags.throttle === undefined ? '' : ', and removes the throttle at the end'
  say(`"samsa reassign status${dirFlag(flags.dir)}" shows the progress${removal}.`)
}

function exitCodeOf(
  rejections: ReadonlyMap<string, ResponseError>,
  states: MoveStates,
  flags: ReassignExecuteFlags,
): number {
  const [refused] = rejections
  if (refused !== undefined) throw rejectionFailure(refused, rejections.size)
  const [replaced, ...others] = keysIn(states, 'elsewhere')
  if (replaced !== undefined) {
    const more = others.length === 0 ? '' : ` (and ${plural(others.length, 'other', 'others')})`
    throw new Failure(
      exit.conflict,
      `partition ${formatPartitionKey(replaced)}${more} does not have the requested replicas: the reassignment was cancelled or changed, or the topic was deleted.`,
    )
  }
  const left = keysIn(states, 'underWay').length
  if (flags.wait === undefined || left === 0) return exit.ok
  throw new Failure(exit.unreachable, `${left} of ${plural(states.size, 'partition')} did not finish in time.`, {
    advice:
      'The reassignment continues. "samsa reassign status" shows its progress, and "samsa reassign cancel" cancels it.',
  })
}

/** Shows the progress of reassignments. Removes the throttle when none is left. */
export async function reassignStatus(flags: ReassignStatusFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const views = await viewReassignments(cluster, timeoutMs)
    if (flags.throttle !== undefined && views.length > 0) {
      await setThrottleRate(cluster, flags.throttle, timeoutMs)
      await setThrottle(cluster, flags.throttle, [], timeoutMs)
    }
    const removes = views.length === 0 && flags.keepThrottle !== true && flags.selectedProfile?.readOnly !== true
    const removed = removes ? await removeThrottle(cluster, timeoutMs) : null
    const rate = removes ? null : await throttleRate(cluster, timeoutMs)
    const obstacle = obstacleText(await findObstacles(cluster, views, timeoutMs)) ?? null
    if (flags.json === true) printJson({ reassignments: views, throttle: rate, throttleRemoved: removed, obstacle })
    else {
      if (views.length === 0) print('No partition is being reassigned.')
      else print(table(['TOPIC', 'PARTITION', 'LEADER', 'ADDING', 'REMOVING', 'PROGRESS'], views.map(statusRow)))
      if (obstacle !== null) say(`Not all reassignments can finish: ${obstacle}.`)
      if (rate !== null) say(`Throttled to ${bytes(rate)}/s per broker.`)
      if (removed !== null) say(`Removed the throttle of ${bytes(removed)}/s.`)
    }
  })
}

function statusRow(view: ReassignmentView): (string | number)[] {
  const progress = view.newReplicas.map(
    (replica) => (view.newReplicas.length === 1 ? '' : `${replica.broker}: `) + replicaProgress(view, replica),
  )
  return [
    view.topic,
    view.partition,
    view.leader ?? 'none',
    view.adding.join(',') || '-',
    view.removing.join(',') || '-',
    progress.join('; ') || 'leaving',
  ]
}

/** Cancels reassignments: all of them, or only the ones that `--topics` or a plan file selects. */
export async function reassignCancel(file: string | undefined, flags: ReassignCancelFlags): Promise<void> {
  const plan = file === undefined ? undefined : parsePlan(await readText(file), file)
  const named = plan === undefined ? undefined : new Set(plan.map(partitionKey))
  return withCluster(flags, async (cluster, timeoutMs) => {
    const underWay = (await listReassignments(cluster, timeoutMs)).filter(
      (reassignment) =>
        (named?.has(partitionKey(reassignment)) ?? true) && (flags.topics?.includes(reassignment.topic) ?? true),
    )
    if (flags.dryRun === true) {
      const would = underWay.map(({ topic, partition }) => `cancel the reassignment of ${topic}/${partition}.`)
      const json = { cancelled: underWay.map(({ topic, partition }) => ({ topic, partition })), errors: [] }
      return showPreview({ json, would, notChecked: [permission] }, flags)
    }
    const rejections = await requestMoves(
      cluster,
      underWay.map(({ topic, partition }) => ({ topic, partition, replicas: null })),
      timeoutMs,
    )
    // Ignores reassignments that have finished in the meantime.
    const failed = new Map([...rejections].filter(([, { error }]) => error !== 'NO_REASSIGNMENT_IN_PROGRESS'))
    const cancelled = underWay.filter((reassignment) => !rejections.has(partitionKey(reassignment)))
    if ((await listReassignments(cluster, timeoutMs)).length === 0) await removeThrottle(cluster, timeoutMs)
    if (flags.json === true) {
      const errors = Array.from(failed, ([key, { error, message }]) => ({ partition: key, error, message }))
      printJson({ cancelled: cancelled.map(({ topic, partition }) => ({ topic, partition })), errors })
    } else if (underWay.length === 0) say('No partition is being reassigned.')
    else print(`Cancelled ${plural(cancelled.length, 'reassignment')}.`)
    const [first] = failed
    if (first !== undefined) throw rejectionFailure(first, failed.size)
  })
}
