/**
 * Checks that a concurrent history of administration is linearizable. Linearizability is compositional, so each
 * resource is checked alone. The search orders an operation only when it returns (Lowe, "Testing for linearizability").
 */
import type { Millis } from '../../../../common/ids.ts'
import { type AdminOperation, isChange } from './operations.ts'

/** The first operation on a resource that the checker cannot explain. */
export interface AdminViolation {
  readonly kind: 'not linearizable' | 'used after revocation' | 'undecided' // Too many operations overlap to finish the search.
  readonly operation: AdminOperation
}

type Value = AdminOperation['value']

/** One atomic effect of an operation. */
interface Step {
  readonly operation: AdminOperation
  readonly bit: bigint
  /** False for an attempt that need not have taken effect. */
  readonly isRequired: boolean
  readonly deadline: Millis
}

/** A possible state of a resource, with the bits of the pending steps that have already taken effect. */
interface State {
  readonly value: Value
  readonly required: bigint
  readonly optional: bigint
}

const maxStates = 50_000

/** Returns at most one violation for each resource. All resources are absent at the start of the history. */
export function checkAdministration(history: readonly AdminOperation[]): readonly AdminViolation[] {
  const byResource = new Map<string, AdminOperation[]>()
  for (const operation of history) {
    if (operation.outcome === 'dropped' || (!isChange(operation) && operation.outcome !== 'ok')) continue
    const key = `${operation.resource}/${operation.name}`
    const operations = byResource.get(key) ?? []
    operations.push(operation)
    byResource.set(key, operations)
  }
  return [...byResource.values()].flatMap((operations) => findRevokedUse(operations) ?? search(operations) ?? [])
}

const deadlineOf = ({ outcome, endedAt }: AdminOperation): Millis => (outcome === 'unknown' ? Infinity : endedAt)

/** Brokers enforce a change at different times, so a use may rely on either value until that change has returned. */
function findRevokedUse(operations: readonly AdminOperation[]): AdminViolation | undefined {
  const changes = operations.filter(isChange)
  const isRevoked = (use: AdminOperation): boolean => {
    const revokedFrom = changes
      .filter(({ outcome, value, endedAt }) => outcome === 'ok' && value !== use.value && endedAt < use.startedAt)
      .reduce((latest, { startedAt }) => Math.max(latest, startedAt), -Infinity)
    return !changes.some(
      (change) => change.value === use.value && change.startedAt <= use.endedAt && deadlineOf(change) >= revokedFrom,
    )
  }
  const operation = operations.find((use) => use.action === 'use' && isRevoked(use))
  return operation && { kind: 'used after revocation', operation }
}

function stepsOf(operations: readonly AdminOperation[]): readonly Step[] {
  let count = 0n
  return operations.flatMap((operation) =>
    Array.from({ length: isChange(operation) ? operation.attempts : Number(operation.action === 'read') }, (_, at) => ({
      operation,
      bit: 1n << count++,
      isRequired: at === 0 && operation.outcome !== 'unknown',
      deadline: deadlineOf(operation),
    })),
  )
}

/** Returns the value after a step, or undefined if the step cannot happen at `current`. */
function valueAfter({ operation, isRequired }: Step, current: Value): Value | undefined {
  const { action, value, outcome, attempts } = operation
  if (action === 'read') return current === value ? current : undefined
  const isAccepted = action === 'set' || (action === 'create') === (current === null)
  if (!isRequired) return isAccepted ? value : undefined
  if (outcome === 'rejected') return isAccepted ? undefined : current
  // A retry that finds the requested state cannot tell whether its own earlier attempt has produced that state.
  return isAccepted || (attempts > 1 && current === value) ? value : undefined
}

function search(operations: readonly AdminOperation[]): AdminViolation | undefined {
  let steps = stepsOf(operations)
  let states: readonly State[] = [{ value: null, required: 0n, optional: 0n }]
  const returns = steps.filter(({ isRequired }) => isRequired).sort((a, b) => a.deadline - b.deadline)
  for (const { operation, bit, deadline } of returns) {
    const pending = steps.filter((step) => step.operation.startedAt <= deadline)
    const reachable = reachableStates(states, pending)
    if (reachable === undefined) return { kind: 'undecided', operation }
    const finished = pending.reduce((bits, step) => (step.operation === operation ? bits | step.bit : bits), 0n)
    states = reachable
      .filter(({ required }) => (required & bit) !== 0n)
      .map(({ value, required, optional }) => ({ value, required: required & ~bit, optional: optional & ~finished }))
    if (states.length === 0) return { kind: 'not linearizable', operation }
    steps = steps.filter((step) => step.operation !== operation)
  }
  return undefined
}

/** Applies the pending steps in every order. Returns undefined if there are too many states. */
function reachableStates(initial: readonly State[], pending: readonly Step[]): readonly State[] | undefined {
  const states: State[] = []
  const seen = new Map<string, bigint[]>()
  const add = (state: State): void => {
    const key = JSON.stringify([state.value, String(state.required)])
    const similar = seen.get(key) ?? []
    // A state that has used up fewer optional steps can explain everything that this one can.
    if (similar.some((optional) => (optional & ~state.optional) === 0n)) return
    similar.push(state.optional)
    seen.set(key, similar)
    states.push(state)
  }
  initial.forEach(add)
  for (const { value: current, required, optional } of states) {
    if (states.length > maxStates) return undefined
    const tried = new Set<string>()
    for (const step of pending) {
      const value = ((required | optional) & step.bit) === 0n ? valueAfter(step, current) : undefined
      if (value === undefined) continue
      // Optional steps with the same effect and deadline are interchangeable.
      const effect = `${step.operation.action} ${step.deadline} ${JSON.stringify(value)}`
      if (step.isRequired) add({ value, required: required | step.bit, optional })
      else if (!tried.has(effect)) {
        tried.add(effect)
        add({ value, required, optional: optional | step.bit })
      }
    }
  }
  return states
}
