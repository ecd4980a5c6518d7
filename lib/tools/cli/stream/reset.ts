/** `samsa stream reset` */
import type { StreamResetFlags } from './flags.ts'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { commitOffsets } from '../../../client/admin/group-offsets.ts'
import { deleteGroups } from '../../../client/admin/groups.ts'
import { deleteTopics } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import type { Graph } from '../../streams/core/graph.ts'
import type { Plan } from '../../streams/core/types.ts'
import { planIn } from '../../streams/worker/cluster-plan.ts'
import { rejectDryRunWithExecute } from '../shared/dry-run.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { exit } from '../../common/failure.ts'
import { print, printJson, say } from '../shared/output.ts'
import { loadPrograms } from './load-program.ts'
import { programFailure } from './program-failure.ts'
import { untilStopped } from './until-stopped.ts'
import { type OutputReset, planOutputs, resetOutput, storedRanges, withDownstream } from '../sql/sql-outputs.ts'
import { planOf } from '../../streams/plan.ts'
import type { ResponseError } from '../../../client/errors.ts'
import { formatNotes, parseNotes } from '../../streams/worker/task-notes.ts'
import { wholeRanges } from '../../../client/consumer/ranges.ts'

const outputTexts = {
  empty: 'all records are deleted',
  tombstone: 'all rows are deleted with tombstones',
  keep: 'the old results are kept',
} as const

/** Shows what would be deleted, and with `--execute` deletes it. */
export async function streamReset(file: string, flags: StreamResetFlags): Promise<number> {
  rejectDryRunWithExecute(flags)
  const loaded = await loadPrograms(file, flags.only)
  // A statement would count its input twice if only the statement before it started over.
  const statements = withDownstream(loaded.statements ?? [], flags.only)
  const graphs =
    statements.length > loaded.graphs.length
      ? (await loadPrograms(file)).graphs.filter(({ name }) => statements.some(({ topic }) => topic === name))
      : loaded.graphs
  await withCluster(flags, async (cluster, timeoutMs) => {
    const outputs = await planOutputs(cluster, statements, flags, timeoutMs)
    if (flags.execute === true) for (const { name } of graphs) await untilStopped(cluster, name, timeoutMs)
    for (const [index, graph] of graphs.entries()) await resetProgram(cluster, graph, outputs[index], flags, timeoutMs)
  })
  if (flags.execute !== true && flags.json !== true) say('Nothing was deleted. Add --execute to delete this.')
  return exit.ok
}

async function resetProgram(
  cluster: Cluster,
  graph: Graph,
  output: OutputReset | undefined,
  flags: StreamResetFlags,
  timeoutMs: number,
): Promise<void> {
  const { to, execute = false, json, dir } = flags
  // A statement's input may not exist yet, and the names of its topics do not depend on partition counts.
  const plan =
    output !== undefined
      ? planOf(graph, () => 1)
      : await planIn(cluster, graph).catch((error: unknown) => {
          throw programFailure(error, graph.name)
        })
  const { topics } = await cluster.metadata(plan.topics.map(({ name }) => name))
  const names = topics.flatMap(({ name, error }) => (error === 'NONE' ? name : []))
  const state = join(dir, 'streams', plan.program)
  if (json !== true) {
    for (const name of names) print(`topic ${name}`)
    print(`group ${plan.program}\nstate ${state}`)
    if (output !== undefined) print(`output ${output.topic}: ${outputTexts[output.action]}`)
  }
  if (execute) {
    // If the command is interrupted from here on, the missing offsets keep a program with state from starting.
    throwFirst(await deleteGroups(cluster, [plan.program], timeoutMs))
    if (output !== undefined) await resetOutput(cluster, output, timeoutMs)
    if (names.length > 0) throwFirst(await deleteTopics(cluster, names, timeoutMs))
    await rm(state, { recursive: true, force: true })
    await commitEnds(cluster, plan, to, output?.skips ?? [], timeoutMs)
  }
  const outputJson = output && { topic: output.topic, action: output.action }
  if (json === true) printJson({ program: plan.program, executed: execute, topics: names, state, output: outputJson })
  else if (execute) say(`Deleted. "${plan.program}" will start at the ${to} record.`)
}

function throwFirst(outcomes: readonly { readonly error?: ResponseError | undefined }[]): void {
  for (const { error } of outcomes) if (error !== undefined && error.error !== 'GROUP_ID_NOT_FOUND') throw error
}

/** Makes the program skip the current records of `derived`, or with `latest`, of all its streams. */
async function commitEnds(
  cluster: Cluster,
  plan: Plan,
  to: string,
  derived: readonly string[],
  timeoutMs: number,
): Promise<void> {
  const metadata = formatNotes(parseNotes(''), undefined)
  for (const { kind, topic } of plan.parts.flatMap(({ inputs }) => inputs)) {
    if (!derived.includes(topic) && (to !== 'latest' || kind !== 'stream')) continue
    const stored = await storedRanges(cluster, topic, timeoutMs)
    if (stored.length === 0) continue
    const ranges = derived.includes(topic) ? stored : await wholeRanges(cluster, stored, timeoutMs)
    const ends = ranges.map(({ partition, to: offset }) => ({ topic, partition, offset, metadata }))
    throwFirst(await commitOffsets(new GroupCoordinator(cluster, plan.program), ends, timeoutMs))
  }
}
