/** `samsa stream reset` */
import type { StreamResetFlags } from './flags.ts'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { commitOffsets } from '../../../client/admin/group-offsets.ts'
import { deleteGroups } from '../../../client/admin/groups.ts'
import { latestTimestamp, listOffsets } from '../../../client/admin/offsets.ts'
import { deleteTopics } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import type { Graph } from '../../streams/core/graph.ts'
import type { Plan } from '../../streams/core/types.ts'
import { planIn } from '../../streams/worker/run-tasks.ts'
import { rejectDryRunWithExecute } from '../shared/dry-run.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { exit } from '../../common/failure.ts'
import { print, printJson, say } from '../shared/output.ts'
import { loadPrograms } from './load-program.ts'
import { programFailure } from './program-failure.ts'
import { untilStopped } from './until-stopped.ts'

/** Shows what would be deleted, and with `--execute` deletes it. */
export async function streamReset(file: string, flags: StreamResetFlags): Promise<number> {
  rejectDryRunWithExecute(flags)
  for (const graph of (await loadPrograms(file, flags.only)).graphs) await resetProgram(graph, flags)
  return exit.ok
}

function resetProgram(graph: Graph, flags: StreamResetFlags): Promise<void> {
  const { to, execute = false, json, dir } = flags
  return withCluster(flags, async (cluster, timeoutMs) => {
    const plan = await planIn(cluster, graph).catch((error: unknown) => {
      throw programFailure(error, graph.name)
    })
    const { topics } = await cluster.metadata(plan.topics.map(({ name }) => name))
    const names = topics.flatMap(({ name, error }) => (error === 'NONE' ? name : []))
    const state = join(dir, 'streams', plan.program)
    if (json !== true) {
      for (const name of names) print(`topic ${name}`)
      print(`group ${plan.program}\nstate ${state}`)
    }
    if (execute) {
      await untilStopped(cluster, plan.program, timeoutMs)
      for (const outcomes of [
        await deleteGroups(cluster, [plan.program], timeoutMs),
        names.length === 0 ? [] : await deleteTopics(cluster, names, timeoutMs),
      ])
        for (const { error } of outcomes) if (error !== undefined && error.error !== 'GROUP_ID_NOT_FOUND') throw error
      await rm(state, { recursive: true, force: true })
      if (to === 'latest') await commitEnds(cluster, plan, timeoutMs)
    }
    if (json === true) printJson({ program: plan.program, executed: execute, topics: names, state })
    else if (execute) say(`Deleted. "${plan.program}" will start at the ${to} record.`)
    else say('Nothing was deleted. Add --execute to delete this.')
  })
}

async function commitEnds(cluster: Cluster, plan: Plan, timeoutMs: number): Promise<void> {
  const inputs = plan.parts.flatMap((part) => part.inputs.filter(({ kind }) => kind === 'stream'))
  const infos = await Promise.all(inputs.map(({ topic }) => cluster.topic(topic)))
  const queries = infos.flatMap(({ name, partitions }) =>
    partitions.map(({ partition }) => ({ topic: name, partition, timestamp: latestTimestamp })),
  )
  const ends = await listOffsets(cluster, queries, timeoutMs, 'readCommitted')
  for (const { error } of await commitOffsets(new GroupCoordinator(cluster, plan.program), ends, timeoutMs))
    if (error !== undefined) throw error
}
