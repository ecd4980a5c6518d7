/** `samsa group lag` by topic: the lag of groups, once or repeatedly. On a terminal, a table is updated in place. */
import type { LagByFlags } from './flags.ts'
import type { LagFlags } from '../lag/flags.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { isTransient } from '../../../client/errors.ts'
import { groupLags } from '../../../client/admin/lag.ts'
import { type LagReason, lagReasons } from '../../../client/admin/lag-reasons.ts'
import { ReadableEnds } from '../../../client/admin/readable-ends.ts'
import { reportFailures, withCluster } from '../shared/with-cluster.ts'
import { exit, type Failure, failureOf, usageFailure } from '../../common/failure.ts'
import { readings } from '../shared/interruption.ts'
import { groupFailure } from '../shared/group-failure.ts'
import { withAdvisedCluster } from '../shared/advised-commands.ts'
import { reasonLines } from './format.ts'
import { LagHistory, type LagRow, lagRows, lagTable } from './lag-table.ts'
import { print, printJson, redraw, say, terminalWidth } from '../shared/output.ts'
import { viewGroups, type View, type Gap } from '../../../client/admin/views.ts'
import { finishList } from '../shared/incomplete.ts'

/** Shows lag by topic or by partition. The default is by partition if groups are named, and by topic otherwise. */
export async function lagBy(groupIds: readonly string[], flags: LagByFlags): Promise<number> {
  const isWatched = flags.watch === true || flags.interval !== undefined
  if (flags.by === 'partition' && isWatched)
    throw usageFailure('--watch shows lag by topic, not by partition.', 'Omit --by partition.')
  const isByTopic = isWatched || groupIds.length === 0
  const by = flags.by ?? (isByTopic ? 'topic' : 'partition')
  if (by === 'topic') return lag(groupIds, flags)
  const { visible, gap } = groupIds.length > 0 ? { visible: groupIds } : await withCluster(flags, readableGroups)
  const code = await (await import('./group.ts')).groupLag(visible, flags)
  finishList(gap)
  return code
}

/** Shows lag by group and topic, with `--watch` until it is interrupted. */
export async function lag(groupIds: readonly string[], flags: LagFlags): Promise<number> {
  const { interval } = flags
  if (interval !== undefined && flags.watch !== true)
    throw usageFailure(`--interval ${interval} has no effect without --watch.`, 'Add --watch, or omit --interval.')
  return withCluster(flags, async (cluster, timeoutMs) => {
    const ends = new ReadableEnds(cluster)
    const read = (): Promise<Snapshot> => takeSnapshot(cluster, groupIds, timeoutMs, ends)
    if (interval !== undefined) {
      const history = new LagHistory()
      for await (const snapshot of readings(interval * 1000, () => read().catch(failureSnapshot)))
        show(snapshot, history, flags)
      return exit.interrupted
    }
    const { rows, failures, reasons, gap } = await read()
    if (flags.json === true) printJson({ groups: rows, incomplete: gap?.message })
    else if (rows.length > 0) print(lagTable(rows, terminalWidth()))
    else if (failures.length === 0 && gap === undefined) say('No group has committed offsets yet.')
    if (flags.json !== true) for (const line of reasonLines(reasons)) say(line)
    const code = await reportFailures(failures, flags)
    finishList(gap)
    return code
  })
}

interface Snapshot {
  readonly gap?: Gap | undefined
  readonly rows: readonly LagRow[]
  readonly failures: readonly Failure[]
  readonly reasons: ReadonlyMap<string, readonly LagReason[]>
}

async function takeSnapshot(
  cluster: Cluster,
  groupIds: readonly string[],
  timeoutMs: number,
  ends: ReadableEnds,
): Promise<Snapshot> {
  const { visible: ids, gap } = groupIds.length > 0 ? { visible: groupIds } : await readableGroups(cluster, timeoutMs)
  const outcomes = await groupLags(cluster, ids, timeoutMs, ends)
  // When listing all groups, ignore any that were deleted in the meantime.
  const failures = outcomes.flatMap(({ name, error }) =>
    error === undefined || (groupIds.length === 0 && error.error === 'GROUP_ID_NOT_FOUND')
      ? []
      : [groupFailure(error, name)],
  )
  const lags = outcomes.flatMap(({ result }) => result ?? [])
  const reasons = await lagReasons(cluster, lags)
  return {
    rows: lags.flatMap((groupLag) => lagRows(groupLag, reasons.get(groupLag.group.groupId))),
    failures,
    reasons,
    gap,
  }
}

/** Returns the ids of all groups of the types for which lag can be computed. */
async function readableGroups(cluster: Cluster, timeoutMs: number): Promise<View<string>> {
  const { visible, gap } = await viewGroups(cluster, timeoutMs)
  const ids = visible
    .filter(({ type }) => ['classic', 'consumer', 'share', 'streams'].includes(type))
    .map(({ groupId }) => groupId)
  return { visible: ids, gap }
}

/** Returns the snapshot to display while the cluster is not responding. */
function failureSnapshot(error: unknown): Snapshot {
  if (!isTransient(error)) throw error
  return { rows: [], failures: [failureOf(error)], reasons: new Map() }
}

function show({ rows, failures, reasons, gap }: Snapshot, history: LagHistory, flags: LagFlags): void {
  const nowMs = performance.now()
  const rated = history.add(rows, nowMs)
  if (flags.json === true) {
    printJson({
      time: new Date().toISOString(),
      groups: rated,
      errors: failures.map(({ message }) => message),
      incomplete: gap?.message,
    })
    return
  }
  const problems = [
    ...[...failures, gap ?? []].flat().map(({ message }) => `samsa: ${message}`),
    ...reasonLines(reasons).flatMap((line) => withAdvisedCluster(line).split('\n')),
  ]
  if (process.stdout.isTTY) {
    const head = `${new Date().toISOString().slice(0, 19).replace('T', ' ')}  every ${flags.interval} s, stop with Ctrl-C`
    return redraw([
      head,
      ...(rows.length > 0 ? lagTable(rated, terminalWidth()).split('\n') : ['No group has committed offsets yet.']),
      ...problems,
    ])
  }
  const time = new Date().toISOString()
  for (const { group, topic, state, members, lag: lagNow, consumedPerSecond } of rated) {
    print(
      `${time} ${group} ${topic ?? '-'} ${state} members=${members} lag=${lagNow ?? '?'} consumed/s=${consumedPerSecond ?? '?'}`,
    )
  }
  for (const problem of problems) say(problem)
}
