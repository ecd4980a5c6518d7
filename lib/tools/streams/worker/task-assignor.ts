/**
 * Assigns a program's tasks evenly to the group's members, keeping all inputs of a task on one member. A restarted
 * process keeps its position in the member order and new processes come last, so little state has to move.
 */
import { byInstance, type GroupAssignor } from '../../../client/consumer/range-assignor.ts'
import type { Subtopology } from '../core/types.ts'

/** Creates the partition assignor for a program's consumer group. */
export function taskAssignor(parts: readonly Subtopology[]): GroupAssignor {
  const tasks = parts
    .flatMap(({ inputs, partitions }) => Array.from({ length: partitions }, (_, partition) => ({ inputs, partition })))
    .sort((a, b) => a.partition - b.partition)
  return {
    name: 'samsa-streams',
    assign: (members, partitionCounts) => {
      const ordered = [...members].sort(byInstance)
      const shares = ordered.map(() => new Map<string, number[]>())
      for (const [index, { inputs, partition }] of tasks.entries()) {
        const share = shares[Math.floor((index * ordered.length) / tasks.length)]
        for (const { topic } of inputs)
          if (partition < (partitionCounts.get(topic) ?? 0)) share?.set(topic, [...(share.get(topic) ?? []), partition])
      }
      return new Map(
        ordered.map(({ memberId }, index) => [
          memberId,
          Array.from(shares[index] ?? [], ([topic, partitions]) => ({ topic, partitions })),
        ]),
      )
    },
  }
}
