/**
 * Plans in the JSON format of kafka-reassign-partitions:
 * `{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,2]}]}`.
 */
import { type Failure, usageFailure } from '../../common/failure.ts'
import { inputName } from '../../common/input.ts'
import { isIndex, isObject, parseJson, readEntries } from '../shared/partition-list.ts'
import type { Assignment } from '../../../client/reassign/planner.ts'

/** The JSON of a plan. */
export function planJson(plan: readonly Assignment[]) {
  return { version: 1, partitions: plan.map(({ topic, partition, replicas }) => ({ topic, partition, replicas })) }
}

/** Parses a plan. Ignores log directories, since a node has only one. Throws Failure. */
export function parsePlan(text: string, file: string): readonly Assignment[] {
  const fail = (problem: string): Failure =>
    usageFailure(`${inputName(file)} is not a valid plan: ${problem}`, 'Create one with "samsa reassign plan --json".')
  const value = parseJson(text, fail)
  const list = isObject(value) ? value['partitions'] : undefined
  if (!Array.isArray(list)) throw fail('it has no "partitions" list.')
  return readEntries(list, fail, (entry: unknown, index) => {
    const assignment = assignmentOf(entry)
    if (typeof assignment === 'string') throw fail(`entry ${index + 1} of "partitions" ${assignment}`)
    return [assignment]
  })
}

function assignmentOf(value: unknown): Assignment | string {
  if (!isObject(value)) return 'is not an object.'
  const { topic, partition, replicas } = value
  if (typeof topic !== 'string' || topic === '') return 'has no "topic".'
  if (!isIndex(partition)) return 'has no valid "partition".'
  if (!Array.isArray(replicas) || replicas.length === 0 || !replicas.every((id) => isIndex(id)))
    return 'has no valid "replicas".'
  if (new Set(replicas).size !== replicas.length) return 'has a duplicate replica.'
  return { topic, partition, replicas: replicas }
}
