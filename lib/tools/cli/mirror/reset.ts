/** `samsa mirror reset`: shows and confirms the deletion of copies. */
import { enumeration } from '../../../common/enumeration.ts'
import { exit, usageFailure } from '../../common/failure.ts'
import { obstacleTo } from '../../mirror/migration-state.ts'
import { executeReset, planReset, type ResetPlan } from '../../mirror/reset.ts'
import { partitionName, type Route } from '../../mirror/route.ts'
import { confirm } from '../shared/confirm.ts'
import { permission, showPreview } from '../shared/dry-run.ts'
import { print, printJson, say } from '../shared/output.ts'
import { rejectIfReadOnly } from '../target/checks.ts'
import { resolveTarget } from '../target/resolve.ts'
import { flagsOf, withRoute } from './clusters.ts'
import type { ResetFlags } from './flags.ts'
import { requireTopics } from './selection.ts'

/** Deletes the copies of the named topics, so that the next mirror starts a new attempt. */
export function mirrorReset(flags: ResetFlags): Promise<number> {
  if (flags.topics === undefined) throw usageFailure('no topics were specified.', 'Name them with --topics.')
  return withRoute(flags, flags.dryRun === true ? 'reads' : 'destroys', async (route, timeoutMs) => {
    let plans = await planAll(route, flags, timeoutMs)
    const would = plans.flatMap(changesOf)
    if (flags.dryRun === true) {
      showPreview({ json: { topics: plans }, would, notChecked: [permission] }, flags)
      return exit.ok
    }
    if (flags.yes !== true && plans.length > 0) {
      for (const change of would) say(`Would ${change}`)
      const names = enumeration(plans.map(({ topic }) => `"${topic}"`))
      await confirm(`delete ${names} in the target`, 'To confirm, add --yes.', flagsOf('to', flags))
      // Clients may have used the target while the question was open.
      plans = await planAll(route, flags, timeoutMs)
    }
    if (plans.some(({ groups }) => groups.length > 0))
      rejectIfReadOnly(await resolveTarget(flagsOf('from', flags)), 'changes')
    for (const plan of plans) {
      await executeReset(route, plan, timeoutMs)
      if (flags.json !== true) print([`Reset topic "${plan.topic}":`, ...changesOf(plan)].join('\n  '))
    }
    if (flags.json === true) printJson({ topics: plans })
    else if (plans.length === 0) say('The target has no copy of these topics.')
    else say('Run the mirror, and start consumers in the target only when their group is "ready".')
    return exit.ok
  })
}

async function planAll(route: Route, flags: ResetFlags, timeoutMs: number): Promise<readonly ResetPlan[]> {
  const topics = await requireTopics(route, flags, (topic) => obstacleTo('reset', topic), timeoutMs)
  const plans: ResetPlan[] = []
  for (const topic of topics.filter(({ state }) => state !== 'missing')) {
    if (topic.state === 'reserved') say(`Comparing topic "${topic.name}" with its copy.`)
    plans.push(await planReset(route, topic, timeoutMs))
  }
  return plans
}

function changesOf({ topic, groups, droppedGroups, discarded }: ResetPlan): readonly string[] {
  return [
    ...groups.flatMap(({ groupId, offsets }) =>
      offsets.map(
        (commit) => `advance group "${groupId}" to offset ${commit.offset} of ${partitionName(commit)} in the source.`,
      ),
    ),
    ...droppedGroups.map((groupId) => `discard the offsets of group "${groupId}" for "${topic}" in the target.`),
    ...discarded.map(
      (range) =>
        `discard offsets ${range.from} to ${range.to - 1} of ${partitionName(range)}, which the source has deleted or replaced.`,
    ),
    `delete topic "${topic}" in the target.`,
  ]
}
