/** Keeps a program from continuing with state or offsets that only share a name with its inputs. */
import type { Plan } from '../core/types.ts'
import { type Millis, zeroUuid } from '../../../common/ids.ts'
import type { Cluster } from '../../../client/cluster.ts'
import type { StartedWith } from './state-shapes.ts'
import { ProgramError } from '../core/failures.ts'
import type { CommittedNotes } from './task-notes.ts'
import { describeGroup } from '../../../client/admin/groups.ts'
import { versionTopics } from './internal-topics.ts'

const requestMs: Millis = 30_000
const acceptance = 'run the program once with --accept-inputs, or with the option "acceptInputs"'

/** Returns the ids of a program's existing inputs and internal topics. Throws KafkaError. */
export async function topicIdsOf(cluster: Cluster, { parts, topics }: Plan): Promise<ReadonlyMap<string, string>> {
  const names = new Set([
    ...parts.flatMap(({ inputs }) => inputs.map(({ topic }) => topic)),
    ...topics.map(({ name }) => name),
  ])
  const listed = await cluster.retry(requestMs, () => cluster.metadata([...names]))
  return new Map(listed.topics.flatMap(({ name, id, error }) => (error === 'NONE' ? [[name, id]] : [])))
}

/** The tables whose rows the program has copied or aggregated. Other tables are restored from their own topics. */
function copiedTables({ parts }: Plan): readonly string[] {
  return parts.flatMap(({ inputs }) =>
    inputs.flatMap(({ kind, step, topic }) => (kind === 'table' && step.kind === 'stream' ? topic : [])),
  )
}

/** Returns the topic ids to commit, for the copied tables and for one internal topic, which identifies the state. */
export function identitiesOf(plan: Plan): StartedWith['topicIds'] {
  const [tables, [internal]] = [copiedTables(plan), plan.topics]
  if (tables.length === 0 || internal === undefined) return undefined
  return Object.fromEntries([internal.name, ...tables].map((topic) => [topic, plan.topicIds?.get(topic)]))
}

/**
 * Throws ProgramError if a table was recreated while the program's state remained. A migration or a restore gives the
 * internal topics new ids too, so such a program continues.
 */
export function checkIdentities(plan: Plan, before: StartedWith['topicIds'] = {}): void {
  const isReplaced = (topic: string): boolean =>
    typeof before[topic] === 'string' && before[topic] !== zeroUuid && before[topic] !== plan.topicIds?.get(topic)
  const table = copiedTables(plan).find(isReplaced)
  if (table === undefined || plan.topics.some(({ name }) => isReplaced(name))) return
  throw new ProgramError(
    `Table "${table}" was deleted and created again, but the program's state still has its old rows. Start over with "samsa stream reset". If the new topic has the same keys, ${acceptance}.`,
  )
}

/**
 * Checks offsets that no stream program has committed. They are legitimate after "samsa group reset", which a program
 * without internal topics cannot tell from another application's commits. Throws ProgramError and KafkaError.
 */
export async function checkOffsetOwner(
  cluster: Cluster,
  plan: Plan,
  committed: readonly CommittedNotes[],
  warn: (text: string) => void,
): Promise<void> {
  const { program, topics, topicIds } = plan
  if (committed.length === 0 || committed.some(({ isOwn }) => isOwn) || topics.some(({ name }) => topicIds?.has(name)))
    return
  const finding = `group "${program}" has offsets that this program did not commit`
  const group = await describeGroup(cluster, program, requestMs)
  if (topics.length === versionTopics(plan).length || group.protocolType !== 'consumer')
    return warn(
      `Warning: ${finding}, and the program continues from them. If they belong to another application, rename the program.`,
    )
  throw new ProgramError(
    `The consumer ${finding}, so it would skip records and move another application's offsets. Rename the program. To continue from these offsets, ${acceptance}.`,
  )
}
