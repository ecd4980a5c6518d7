/** The result of `samsa topic copy`, as text and as JSON. */
import { bytes, count, duration, plural } from '../../../common/quantities.ts'
import { exit, Failure } from '../../common/failure.ts'
import type { Backlog, CopyResult } from '../../topic-copy/copy.ts'
import type { GroupOutcome } from '../../topic-copy/groups.ts'
import type { CopyJob } from '../../topic-copy/job.ts'
import { print, printJson } from '../shared/output.ts'
import type { TopicCopyFlags } from './copy-flags.ts'

export interface CopyReport {
  readonly job: CopyJob
  readonly result: CopyResult
  /** Undefined unless the user has asked for groups. */
  readonly groups: readonly GroupOutcome[] | undefined
  readonly backlog: Backlog
  readonly warnings: readonly string[]
}

export function printCopy(report: CopyReport, { json }: TopicCopyFlags): void {
  if (json === true) return printJson(copyJson(report))
  const { job, result, groups } = report
  const time = duration(result.copyMs + result.verifyMs)
  print(`Copied ${plural(result.records, 'record')}, ${bytes(result.bytes)}, in ${time}.`)
  const verified = plural(result.stored.header.verifiedRecords, 'verified record')
  print(`Topic "${job.target}" has received ${verified} in ${plural(job.partitions, 'partition')}.`)
  if (groups?.length === 0) print(`No group has offsets in "${job.source}".`)
  for (const outcome of groups ?? [])
    if (outcome.state === 'kept')
      print(`Group "${outcome.group}" already has its own offsets in "${job.target}", and keeps them.`)
    else if (outcome.state === 'positioned')
      print(
        `Positioned group "${outcome.group}": it has ${plural(outcome.unread, 'unread record')}, and will repeat ${count(outcome.repeated)}.`,
      )
}

function copyJson({ job, result, groups = [], backlog, warnings }: CopyReport): object {
  const { partitioner, verifiedRecords, abortedRecords } = result.stored.header
  return {
    source: job.source,
    target: job.target,
    partitions: job.partitions,
    partitioner,
    records: result.records,
    bytes: result.bytes,
    copyMs: Math.round(result.copyMs),
    verifyMs: Math.round(result.verifyMs),
    verifiedRecords,
    abortedRecords,
    deletedOffsets: result.deletedOffsets,
    remainingRecords: backlog.records,
    openTransactions: backlog.blocked.map(({ partition, from }) => ({ partition, offset: from })),
    groups: groups.map((outcome) => (outcome.state === 'failed' ? { group: outcome.group, state: 'failed' } : outcome)),
    warnings,
  }
}

/** Returns the reasons why the target cannot replace the source yet. */
export function copyFailures({ job: { source }, groups = [], backlog }: CopyReport): readonly Failure[] {
  const failures = groups.flatMap((outcome) => (outcome.state === 'failed' ? outcome.failure : []))
  const incomplete = (message: string, advice: string): void =>
    void failures.push(new Failure(exit.conflict, message, { advice, resource: source }))
  if (backlog.records > 0)
    incomplete(
      `"${source}" has received ${plural(backlog.records, 'more record')} during the copy.`,
      'Stop its producers, and run the same command again to copy the rest.',
    )
  const [first, ...others] = backlog.blocked
  if (first !== undefined)
    incomplete(
      `an open transaction holds back ${source}/${first.partition} from offset ${first.from} on${others.length > 0 ? `, and ${plural(others.length, 'other partition')}` : ''}.`,
      'Run the same command again after it has ended. "samsa transaction list" shows the open transactions.',
    )
  return failures
}
