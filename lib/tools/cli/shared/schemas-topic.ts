/** Keeps `samsa mirror` and `samsa restore` from merging two schema registries, whose ids would collide. */
import { partitionBounds } from '../../../client/admin/group-offsets.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { schemasTopic } from '../../../common/topic-names.ts'
import { exit, Failure } from '../../common/failure.ts'

/**
 * Throws Failure if the topics to write include `_schemas`, and that topic already has records. `isResuming` returns
 * whether those records come from an earlier run of the same copy.
 */
export async function requireSeparateRegistries(
  target: Cluster,
  topics: readonly string[],
  timeoutMs: number,
  isResuming = (): Promise<boolean> => Promise.resolve(false),
): Promise<void> {
  if (!topics.includes(schemasTopic)) return
  const { topics: existing } = await target.retry(timeoutMs, () => target.metadata(null))
  if (!existing.some(({ name }) => name === schemasTopic)) return
  const [bounds] = await partitionBounds(target, [{ topic: schemasTopic, partition: 0 }], timeoutMs, 'readCommitted')
  if (bounds?.end === 0 || (await isResuming())) return
  throw new Failure(
    exit.conflict,
    `the topic "${schemasTopic}" of the target already has records, so schema ids would collide.`,
    {
      advice: `Leave that topic out or use --rename ${schemasTopic}=NAME, and add --copy-schemas to translate the ids. Alternatively, delete that topic in the target.`,
    },
  )
}
