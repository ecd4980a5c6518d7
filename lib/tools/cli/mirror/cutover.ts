/** `samsa mirror cutover`: the dialogue with the operator, and the list of what was not copied. */
import { createInterface } from 'node:readline'
import { offsetsByGroup } from '../../../client/admin/offsets-by-group.ts'
import { enumeration } from '../../../common/enumeration.ts'
import { plural } from '../../../common/quantities.ts'
import { schemasTopic } from '../../../common/topic-names.ts'
import { delay } from '../../../io/delay.ts'
import { exit, Failure, failureOf, usageFailure } from '../../common/failure.ts'
import { Cutover } from '../../mirror/cutover.ts'
import { type GroupState, groupStateTexts } from '../../mirror/group-states.ts'
import { isOwnGroup, type Route } from '../../mirror/route.ts'
import { missingAcls, missingQuotas, missingUsers } from '../../mirror/security.ts'
import { print, printJson, say } from '../shared/output.ts'
import { warningText, withAdvice } from './advice.ts'
import { withRoute } from './clusters.ts'
import type { CutoverFlags } from './flags.ts'
import { copyObstacle } from './parked-topics.ts'
import { ProgressReport } from './progress-report.ts'
import { configOf, layoutOf, checkNames, requireTopics, type SelectedTopic } from './selection.ts'
import { TargetSetup } from './target-setup.ts'
import { permission, showPreview } from '../shared/dry-run.ts'
import { cutOverWithoutSource } from './without-source.ts'

interface CutoverJob {
  readonly route: Route
  readonly flags: CutoverFlags
  readonly setup: TargetSetup
  readonly timeoutMs: number
}

interface CutoverResult {
  readonly records: number
  readonly groups: readonly GroupState[]
  readonly warnings: readonly string[]
}

/** Cuts over the selected topics that are still reserved. */
export function mirrorCutover(flags: CutoverFlags): Promise<number> {
  if (flags.withoutSource === true) return cutOverWithoutSource(flags)
  return withRoute(flags, flags.dryRun === true ? 'reads' : 'changes', async (route, timeoutMs) => {
    const setup = new TargetSetup(route, { ...flags, keepOffsets: true }, timeoutMs)
    await checkNames(route, flags, timeoutMs)
    const topics = await remainingTopics(route, flags, timeoutMs)
    const names = topics.map(({ name }) => name)
    const notes = await prepareAll(setup, topics)
    await setup.applySecurity()
    if (flags.dryRun === true) return preview({ route, flags, setup, timeoutMs }, topics)
    // These lists are read first, so that they do not prolong the pause of the producers.
    const leftOut = await listLeftOut(route, names, timeoutMs)
    const { records, groups, warnings } =
      topics.length === 0
        ? { records: 0, groups: [], warnings: [] }
        : await cutOver({ route, flags, setup, timeoutMs }, topics)
    const shares = groups.flatMap(({ group, isShare }) =>
      isShare ? `acknowledgements above the start offsets of share group "${group}"` : [],
    )
    const notCopied = [...leftOut, ...shares, 'broker and group configs, and the state of producers']
    const opened = names.map(route.rename)
    if (flags.json === true) printJson({ topics: opened, records, groups, notCopied, notes, warnings })
    else if (opened.length === 0) say('All selected topics have been cut over.')
    else {
      print(`Opened ${enumeration(opened)} for producers, after comparing ${plural(records, 'record')}.`)
      for (const { group, state } of groups) print(`Group "${group}" ${groupStateTexts[state]}.`)
      print(['Not copied:', ...notCopied].join('\n  '))
    }
    if (opened.includes(schemasTopic)) say('To register schemas in the target, run "samsa schema takeover" there.')
    return exit.ok
  })
}

async function preview(job: CutoverJob, topics: readonly SelectedTopic[]): Promise<number> {
  const { records, warnings } = await cutOver(
    job,
    topics.filter(({ state }) => state === 'reserved'),
  )
  const names = topics.map(({ name }) => job.route.rename(name))
  const would = names.length === 0 ? [] : [`open ${enumeration(names)}; compared ${plural(records, 'record')} so far.`]
  const notChecked = ['producers, groups, uncopied records and deleted keys', permission]
  showPreview({ json: { topics: names, records, warnings }, would, notChecked }, job.flags)
  return exit.ok
}

async function remainingTopics(
  route: Route,
  flags: CutoverFlags,
  timeoutMs: number,
): Promise<readonly SelectedTopic[]> {
  const topics = await requireTopics(route, flags, (topic) => copyObstacle('keep-offsets', topic), timeoutMs)
  return topics.filter(({ state }) => state !== 'cut-over')
}

/** Applies the settings of all topics, and returns the notes about them. */
async function prepareAll(setup: TargetSetup, topics: readonly SelectedTopic[]): Promise<readonly string[]> {
  const { notes, failures } = await setup.applyTopics(topics)
  if (failures[0] !== undefined) throw failures[0]
  return notes
}

async function cutOver(
  { route, flags, setup, timeoutMs }: CutoverJob,
  topics: readonly SelectedTopic[],
): Promise<CutoverResult> {
  const warnings: string[] = []
  const report = new ProgressReport(flags)
  const ended = new AbortController()
  let isAsking = false
  const cutover: Cutover = new Cutover({
    ...route,
    reservations: new Map(topics.map(({ name, reservation }) => [name, reservation])),
    compacted: new Set(
      topics.flatMap(({ name, source }) => (configOf(source, 'cleanup.policy').includes('compact') ? name : [])),
    ),
    onLookupDifference: (difference) => {
      warnings.push(difference.message)
      report.say(warningText(withAdvice(difference, flags)))
    },
    onClearedTimestamp: flags.clearInvalidTimestamps && ((message) => report.say(message)),
    quietMs: flags.quietPeriod * 1000,
    timeoutMs,
    onRetry: report.onRetry,
    confirm: async () => {
      if (flags.yes === true) return
      // A pipe may stay open although nothing will ever write to it.
      if (!process.stdin.isTTY)
        void delay(route.source.deps.clock, flags.answerTimeout * 1000, ended.signal).then(() => ended.abort())
      isAsking = true
      report.say(
        `Both clusters have the same ${plural(cutover.records, 'record')} so far. Stop the producers of these topics, and then enter "yes".`,
      )
      await readConfirmation(ended.signal)
      isAsking = false
    },
    updateTopics: async () => {
      const current = await remainingTopics(route, flags, timeoutMs)
      if (layoutOf(current) !== layoutOf(topics))
        throw new Failure(exit.conflict, 'cannot cut over: topics or partitions have changed in the meantime.', {
          advice: 'Run the cutover again.',
        })
      await prepareAll(setup, current)
    },
  })
  const timer = setInterval(() => {
    const { records } = cutover
    if (!isAsking) report.show(`${plural(records, 'record')} compared`, { records })
  }, 200)
  try {
    const groups = await (flags.dryRun === true ? cutover.rehearse().then(() => []) : cutover.run())
    return { records: cutover.records, groups, warnings }
  } finally {
    clearInterval(timer)
    ended.abort()
    report.clear()
  }
}

/** Reads from a pipe too, so that a script can keep its producers running during the comparison. */
async function readConfirmation(signal: AbortSignal): Promise<void> {
  try {
    for await (const line of createInterface({ input: process.stdin, signal })) {
      if (/^y(es)?$/i.test(line.trim())) return
      throw new Failure(exit.failed, 'no topic was opened.')
    }
  } finally {
    // An open pipe would keep the process alive.
    process.stdin.destroy()
  }
  throw usageFailure(
    'the cutover was not confirmed.',
    'Enter "yes", or stop the producers first and use --yes. A script must answer within --answer-timeout.',
  )
}

/** Describes what the source has and the target lacks. Whatever cannot be read is listed as unknown. */
async function listLeftOut(route: Route, topics: readonly string[], timeoutMs: number): Promise<readonly string[]> {
  const isExcluded = (id: string): boolean => !route.translates(id) && !isOwnGroup(route, id)
  const counted = ({ length }: readonly unknown[], noun: string, flag: string) =>
    length === 0 ? [] : [`${plural(length, noun)}; use ${flag}`]
  const readers: Readonly<Record<string, () => Promise<readonly string[]>>> = {
    users: async () => (await missingUsers(route, timeoutMs)).map((name) => `user "${name}"; use "samsa user create"`),
    ACLs: async () => counted(await missingAcls(route, timeoutMs), 'ACL', '--copy-acls'),
    quotas: async () => counted(await missingQuotas(route, timeoutMs), 'quota', '--copy-quotas'),
    groups: async () =>
      (await offsetsByGroup(route.source, new Set(topics), timeoutMs, isExcluded))
        .filter(({ offsets, error }) => offsets.length > 0 || error !== undefined)
        .map(({ groupId }) => `the offsets of group "${groupId}", which --groups does not select`),
  }
  const lists = Object.entries(readers).map(([kind, read]) =>
    read().catch((error: unknown) => [`an unknown number of ${kind}: ${failureOf(error).message}`]),
  )
  return (await Promise.all(lists)).flat()
}
