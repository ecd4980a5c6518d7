/** `samsa redrive`: previews the dead letters of a topic, and sends them back with `--execute`. */
import type { RedriveFlags } from './flags.ts'
import type { Cluster, TopicInfo } from '../../../client/cluster.ts'
import { plural } from '../../../common/quantities.ts'
import { recordCondition, type RecordCondition } from '../../../sql/record-condition.ts'
import { SqlError } from '../../../sql/syntax.ts'
import { existingTopics } from '../../common/existing-topics.ts'
import { exit, failureOf, usageFailure } from '../../common/failure.ts'
import { createLedger, exists, ledgerTopic, readLedger } from '../../redrive/ledger.ts'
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
    matches: (record, chunk, { reason }) =>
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
  const ledger = ledgerTopic(topic.name)
  const sender = isExecuted ? new RedriveSender(cluster, ledger) : undefined
  const progress = new Progress()
  const interrupted = onInterrupt(() => undefined, ['SIGINT', 'SIGTERM'])
  try {
    if (sender !== undefined) await createLedger(cluster, ledger, timeoutMs)
    await sender?.takeOver()
    const hasLedger = sender !== undefined || (await exists(cluster, ledger, timeoutMs))
    const sent = hasLedger ? await readLedger(cluster, ledger, timeoutMs) : new Set<string>()
    for await (const planned of new RedrivePlanner(cluster, topic, selection, sent, timeoutMs).letters()) {
      if (interrupted.happened()) break
      report.add(planned)
      if (planned.outcome === 'send') await sender?.add(planned)
      progress.show(() => `${plural(report.total, 'letter')} read`)
    }
    await sender?.flush()
    return !interrupted.happened()
  } catch (error) {
    const failure = failureOf(error)
    if (sender === undefined) throw failure
    const resume = `${plural(sender.sent, 'dead letter')} had been sent. Run the command again to send the rest.`
    throw failure.with({ advice: [failure.advice ?? [], resume].flat().join(' ') })
  } finally {
    progress.clear()
    interrupted.removeListeners()
    await sender?.close()
  }
}
