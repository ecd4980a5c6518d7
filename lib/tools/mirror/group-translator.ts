/** Copies the offsets of the source's groups to the target, so that consumers can switch at any time. */
import type { NewOffset } from '../../client/admin/group-offsets.ts'
import { setGroupPositions } from '../../client/admin/group-positions.ts'
import { concurrentGroups, currentPositions, type GroupOffsets } from '../../client/admin/offsets-by-group.ts'
import { KafkaError } from '../../client/errors.ts'
import { type NamedPartition, partitionKey } from '../../client/topic-partition.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import { forEachLimited } from '../../io/concurrency.ts'
import { exit, Failure, failureOf } from '../common/failure.ts'
import { inTarget, partitionName, type Route, sourceGroups } from './route.ts'

/** Returns the target offset for a source offset, or undefined to leave the partition out. */
export type Translation = (partition: NamedPartition, offset: Offset) => Offset | undefined

const timeoutMs: Millis = 10_000
/** Unchanged offsets are checked at this interval, because they may have expired in the target. */
const recheckMs: Millis = 10_000

/** Copies group offsets. It only moves them forward, because consumers that have switched commit their own. */
export class GroupTranslator {
  readonly #route: Route
  readonly #topics: readonly string[]
  /** The offsets of each group that the target was last found to have reached, as JSON. */
  readonly #reached = new Map<string, string>()
  #clearedAt: Millis = -Infinity

  constructor(route: Route, topics: readonly string[]) {
    this.#route = route
    this.#topics = topics
  }

  /** Copies all groups once, and returns a failure for each group that was not copied. Throws KafkaError. */
  async translate(offsetOf: Translation): Promise<readonly Failure[]> {
    const now = this.#route.target.deps.clock.monotonic()
    if (now - this.#clearedAt >= recheckMs) {
      this.#reached.clear()
      this.#clearedAt = now
    }
    const failures: Failure[] = []
    await forEachLimited(await sourceGroups(this.#route, this.#topics, timeoutMs), concurrentGroups, (group) =>
      this.#copy(group, offsetOf).catch((error: unknown) => {
        const failure = failureOf(error)
        failures.push(
          failure.with({ message: `the offsets of group "${group.groupId}" were not copied: ${failure.message}` }),
        )
      }),
    )
    return failures
  }

  async #copy(group: GroupOffsets, offsetOf: Translation): Promise<void> {
    if (group.error !== undefined) throw group.error
    // The leader epochs of the source mean nothing in the target, and could stall its consumers.
    const offsets = group.offsets.flatMap((commit): readonly NewOffset[] => {
      const offset = offsetOf(commit, commit.offset)
      return offset === undefined ? [] : [{ ...inTarget(this.#route, commit), offset, metadata: commit.metadata }]
    })
    const text = JSON.stringify(offsets)
    if (offsets.length === 0 || this.#reached.get(group.groupId) === text) return
    const { target } = this.#route
    const stored = new Map(
      (await currentPositions(target, group, timeoutMs)).map((commit) => [partitionKey(commit), commit.offset]),
    )
    const ahead = offsets.filter((commit) => commit.offset > (stored.get(partitionKey(commit)) ?? -1))
    try {
      if (ahead.length > 0) await setGroupPositions(target, group, ahead, timeoutMs)
      this.#reached.set(group.groupId, text)
    } catch (error) {
      if (!(error instanceof KafkaError) || !['UNKNOWN_MEMBER_ID', 'NON_EMPTY_GROUP'].includes(error.code)) throw error
      // The group has moved. An older offset only repeats records, but a missing offset may skip them.
      const missing = ahead.find((commit) => !stored.has(partitionKey(commit)))
      if (missing === undefined) return
      throw new Failure(exit.conflict, `it has members in the target, but no offset for ${partitionName(missing)}.`, {
        advice: 'Stop those members until the offsets are copied, or select other groups with --groups.',
      })
    }
  }
}
