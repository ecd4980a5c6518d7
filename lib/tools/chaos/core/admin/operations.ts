/** The operations in a history of administration. Each resource is a register that has a value, or is absent. */
import type { Millis } from '../../../../common/ids.ts'
import { integerFrom, isNumber, isText, objectOf, type Shape } from '../event-shape.ts'

/** One call of a client. */
export interface AdminOperation {
  readonly resource: 'topic' | 'config' | 'acl' | 'user'
  readonly name: string
  readonly action:
    | 'create' // Writes the value, and is rejected if the resource exists.
    | 'delete' // Is rejected if the resource is absent.
    | 'set' // Writes the value unconditionally.
    | 'read' // Has returned the value. A read that may be stale does not belong in the history.
    | 'use' // Has succeeded because of the value, as authentication does with a password.
  /** Null stands for an absent resource. */
  readonly value: string | null
  readonly outcome:
    | 'ok'
    | 'rejected'
    | 'unknown' // The change may take effect at any time after its start, or never.
    | 'dropped' // The change must never take effect.
  /** The number of times that the change was sent. Each attempt may take effect until the call returns. */
  readonly attempts: number
  readonly startedAt: Millis
  readonly endedAt: Millis
}

/** A call has ended. */
export interface AdminEvent {
  readonly e: 'admin'
  readonly t: Millis
  readonly operation: AdminOperation
}

const oneOf = (words: string) => (value: unknown) => words.split(' ').some((word) => word === value)

export const adminShape: Shape = {
  t: isNumber,
  operation: objectOf({
    resource: oneOf('topic config acl user'),
    name: isText,
    action: oneOf('create delete set read use'),
    value: (value) => value === null || isText(value),
    outcome: oneOf('ok rejected unknown dropped'),
    attempts: integerFrom(1, 1000),
    startedAt: isNumber,
    endedAt: isNumber,
  }),
}

export function isChange({ action }: AdminOperation): boolean {
  return action !== 'read' && action !== 'use'
}

/** Returns the kinds of resources with an acknowledged change, in alphabetical order. */
export function changedResources(history: readonly AdminOperation[]): readonly AdminOperation['resource'][] {
  const changes = history.filter((operation) => isChange(operation) && operation.outcome === 'ok')
  return [...new Set(changes.map(({ resource }) => resource))].sort()
}

/** Describes an operation for a report. */
export function describeOperation(operation: AdminOperation): string {
  const { resource, name, action, value, outcome, startedAt, endedAt } = operation
  const valueText = action === 'delete' ? '' : ` as ${value ?? 'absent'}`
  return `${action} ${resource} "${name}"${valueText} (${outcome}, ${Math.round(startedAt)} to ${Math.round(endedAt)} ms)`
}
