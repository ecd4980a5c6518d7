/** `samsa redrive`: previews the dead letters of a topic, and sends them back with `--execute`. */
import type { RedriveFlags } from './flags.ts'
import type { Cluster, TopicInfo } from '../../../client/cluster.ts'
import { wholeRanges } from '../../../client/consumer/ranges.ts'
import { plural } from '../../../common/quantities.ts'
import { recordCondition, type RecordCondition } from '../../../sql/record-condition.ts'
import { SqlError } from '../../../sql/syntax.ts'
import { existingTopics } from '../../common/existing-topics.ts'
import { exit, failureOf, usageFailure } from '../../common/failure.ts'
import { Ledger } from '../../redrive/ledger.ts'
import { RedrivePlanner, type Selection } from '../../redrive/plan.ts'
import { RedriveSender } from '../../redrive/sender.ts'
import { rejectDryRunWithExecute } from '../shared/dry-run.ts'
import { onInterrupt } from '../shared/interruption.ts'
import { printJson, Progress, say } from '../shared/output.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { RedriveReport } from './report.ts'

/** Runs `samsa redrive`. Exits with an error if a selected dead letter cannot be sent. */
export async function redrive(topic: string, flags: RedriveFlags): Promise<number> {
  rejectDryRunWithExecute(flags)
  if (flags.to === topic) throw usageFailure('--to names the dead-letter topic itself.')
  const condition = conditionOf(topic, flags.where)
  const wanted = flags.reason?.toLowerCase()
  const selection: Selection = {
    to: flags.to,
    matches: (record, chunk, { reason, group }) =>
      (flags.group === undefined || flags.group === group) &&
      (wanted === undefined || reason?.toLowerCase().includes(wanted) === true) &&
      (condition?.isMet(record, chunk) ?? true),
  }
  return withCluster(flags, async (cluster, timeoutMs) => {
    const [info] = await existingTopics(cluster, flags.to === undefined ? [topic] : [topic, flags.to], timeoutMs)
    const isExecuted = flags.execute === true
    const report = new RedriveReport()
    const isComplete = await run(cluster, info as TopicInfo, selection, isExecuted, report, timeoutMs)
    if (flags.json === true) printJson(report.json(topic, isExecuted))
    else report.print(isExecuted)
    const hint = condition?.hint()
    if (hint !== undefined) say(`samsa: ${hint}`)
    if (!isComplete) return exit.interrupted
    return isExecuted && report.counts.impossible > 0 ? exit.failed : exit.ok
  })
}

function conditionOf(topic: string, where: string | undefined): RecordCondition | undefined {
  try {
    return where === undefined ? undefined : recordCondition(where, topic, Date.now())
  } catch (error) {
    if (!(error instanceof SqlError)) throw error
    throw usageFailure(`--where is invalid: ${error.message}`)
  }
}

/**
 * Runs the redrive, and returns false if it was interrupted. Even then, all dead letters that the report counts as sent
 * have been sent.
 */
async function run(
  cluster: Cluster,
  topic: TopicInfo,
  selection: Selection,
  isExecuted: boolean,
  report: RedriveReport,
  timeoutMs: number,
): Promise<boolean> {
  const ledger = new Ledger(cluster, topic.name, timeoutMs)
  const planner = new RedrivePlanner(cluster, topic, selection, ledger, timeoutMs)
  const sender = new RedriveSender(cluster, ledger, timeoutMs, (outcome) => report.add(outcome))
  const progress = new Progress()
  const interrupted = onInterrupt(() => undefined, ['SIGINT', 'SIGTERM'])
  try {
    await (isExecuted ? ledger.takeOver() : ledger.peek())
    const recovered = isExecuted ? await sender.recover(planner) : 0
    if (recovered > 0) say(`Sent ${plural(recovered, 'dead letter')} that an interrupted run had left unsent.`)
    const partitions = topic.partitions.map(({ partition }) => ({ topic: topic.name, partition }))
    const ranges = await wholeRanges(cluster, partitions, timeoutMs)
    for await (const planned of planner.letters(ranges)) {
      if (interrupted.happened()) break
      if (planned.outcome === 'send' && isExecuted) await sender.add(planned)
      else report.add(planned)
      progress.show(() => `${plural(report.total, 'letter')} read`)
    }
    if (!isExecuted) return !interrupted.happened()
    await sender.flush()
    // Add skipped duplicates to the ledger too. The entry of the dead letter that was sent is pruned once that dead
    // letter is deleted, and a later run would then send the duplicate.
    ledger.add(planner.duplicates.filter(({ value }) => ledger.hasRecord(value)))
    ledger.prune(topic.id, ranges)
    await ledger.commit(undefined)
    return !interrupted.happened()
  } catch (error) {
    const failure = failureOf(error)
    if (!isExecuted) throw failure
    const resume = `${plural(report.counts.send, 'dead letter')} had been sent. Run the command again to send the rest.`
    throw failure.with({ advice: [failure.advice ?? [], resume].flat().join('\n  ') })
  } finally {
    progress.clear()
    interrupted.removeListeners()
    await ledger.close()
  }
}
