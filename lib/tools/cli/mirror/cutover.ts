/** `samsa mirror cutover`: the dialogue with the operator, and the list of what was not copied. */
import { createInterface } from 'node:readline'
import { offsetsByGroup } from '../../../client/admin/offsets-by-group.ts'
import { groupByTopic } from '../../../client/topic-partition.ts'
import { enumeration } from '../../../common/enumeration.ts'
import { plural } from '../../../common/quantities.ts'
import { schemasTopic } from '../../../common/topic-names.ts'
import { exit, Failure, failureOf, usageFailure } from '../../common/failure.ts'
import { Cutover } from '../../mirror/cutover.ts'
import { type GroupState, groupStateTexts } from '../../mirror/group-states.ts'
import { lagOf } from '../../mirror/progress.ts'
import { isOwnGroup, type Route } from '../../mirror/route.ts'
import { missingAcls, missingQuotas, missingUsers } from '../../mirror/security.ts'
import { print, printJson, say } from '../shared/output.ts'
import { withRoute } from './clusters.ts'
import type { CutoverFlags } from './flags.ts'
import { ProgressReport } from './progress-report.ts'
import { configOf, layoutOf, requireGroups, type SelectedTopic, selectTopics } from './selection.ts'
import { readPartitions, topicFailure } from './status.ts'
import { TargetSetup } from './target-setup.ts'
import { permission, showPreview } from '../shared/dry-run.ts'

interface CutoverJob {
  readonly route: Route
  readonly flags: CutoverFlags
  readonly setup: TargetSetup
  readonly timeoutMs: number
}

/** Cuts over the selected topics that are still reserved. */
export function mirrorCutover(flags: CutoverFlags): Promise<number> {
  return withRoute(flags, flags.dryRun === true ? 'reads' : 'changes', async (route, timeoutMs) => {
    const setup = new TargetSetup(route, { ...flags, keepOffsets: true }, timeoutMs)
    await requireGroups(route, flags, timeoutMs)
    const selected = await selectTopics(route, flags, timeoutMs)
    await requireUnchanged(
      route,
      selected.filter(({ state }) => state === 'cut-over'),
      timeoutMs,
    )
    const topics = remaining(selected)
    const names = topics.map(({ name }) => name)
    const { notes } = await setup.applyTopics(topics)
    await setup.applySecurity()
    if (flags.dryRun === true) return preview({ route, flags, setup, timeoutMs }, topics)
    // These lists are read first, so that they do not prolong the pause of the producers.
    const leftOut = await listLeftOut(route, names, timeoutMs)
    const { records, groups } =
      topics.length === 0 ? { records: 0, groups: [] } : await cutOver({ route, flags, setup, timeoutMs }, topics)
    const shares = groups.flatMap(({ group, isShare }) =>
      isShare ? `acknowledgements above the start offsets of share group "${group}"` : [],
    )
    const notCopied = [...leftOut, ...shares, 'broker and group configs, and the state of producers']
    const opened = names.map(route.rename)
    if (flags.json === true) printJson({ topics: opened, records, groups, notCopied, notes })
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
  const { records } = await cutOver(
    job,
    topics.filter(({ state }) => state === 'reserved'),
  )
  const names = topics.map(({ name }) => job.route.rename(name))
  const would = names.length === 0 ? [] : [`open ${enumeration(names)}; compared ${plural(records, 'record')} so far.`]
  const notChecked = ['producers, groups, uncopied records and deleted keys', permission]
  showPreview({ json: { topics: names, records }, would, notChecked }, job.flags)
  return exit.ok
}

function remaining(selected: readonly SelectedTopic[]): readonly SelectedTopic[] {
  return selected.filter(({ state }) => state !== 'cut-over')
}

/** Fails if a topic has grown in the source since an earlier cutover. */
async function requireUnchanged(route: Route, topics: readonly SelectedTopic[], timeoutMs: number): Promise<void> {
  for (const [topic, partitions] of groupByTopic(await readPartitions(route, topics, timeoutMs))) {
    const failure = topicFailure({ topic, state: 'cut-over', lag: lagOf(partitions) })
    if (failure !== undefined) throw failure
  }
}

async function cutOver(
  { route, flags, setup, timeoutMs }: CutoverJob,
  topics: readonly SelectedTopic[],
): Promise<{ readonly records: number; readonly groups: readonly GroupState[] }> {
  const report = new ProgressReport(flags)
  const ended = new AbortController()
  let isAsking = false
  const cutover: Cutover = new Cutover({
    ...route,
    reservations: new Map(topics.map(({ name, reservation }) => [name, reservation])),
    compacted: new Set(
      topics.flatMap(({ name, source }) => (configOf(source, 'cleanup.policy').includes('compact') ? name : [])),
    ),
    quietMs: flags.quietPeriod * 1000,
    timeoutMs,
    onRetry: report.onRetry,
    confirm: async () => {
      if (flags.yes === true) return
      isAsking = true
      report.say(
        `Both clusters have the same ${plural(cutover.records, 'record')} so far. Stop the producers of these topics, and then enter "yes".`,
      )
      await readConfirmation(ended.signal)
      isAsking = false
    },
    updateTopics: async () => {
      const current = remaining(await selectTopics(route, flags, timeoutMs))
      if (layoutOf(current) !== layoutOf(topics))
        throw new Failure(exit.conflict, 'cannot cut over: topics or partitions have changed in the meantime.', {
          advice: 'Run the cutover again.',
        })
      await setup.applyTopics(current)
    },
  })
  const timer = setInterval(() => {
    const { records } = cutover
    if (!isAsking) report.show(`${plural(records, 'record')} compared`, { records })
  }, 200)
  try {
    const groups = await (flags.dryRun === true ? cutover.rehearse().then(() => []) : cutover.run())
    return { records: cutover.records, groups }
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
  throw usageFailure('the cutover was not confirmed.', 'Enter "yes", or stop the producers first and use --yes.')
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
