/**
 * The procedure of all changes to topics and configs. It validates every stage of a resource before it performs any,
 * and performs the irreversible stages last. Each resource succeeds or fails separately.
 */
import { ClientError, ResponseError } from '../../client/errors.ts'
import { enumeration } from '../../common/enumeration.ts'
import { forEachLimited } from '../../io/concurrency.ts'
import { type Failure, failureOf } from './failure.ts'
import type { ErrorName } from '../../common/errors.ts'

/** Reports the result for one resource. The error is undefined after a success. */
export type Settle = (name: string, error?: unknown) => void

/** Acts on some resources of a stage. An error that it throws applies to all resources that it has not settled. */
export type Action = (names: readonly string[], settle: Settle) => Promise<void>

/** One kind of change to several resources. */
export interface Stage {
  /** The changed part of a resource, such as "configs". */
  readonly part: string
  readonly names: readonly string[]
  readonly isIrreversible: boolean
  /** Whether the cluster performs the stage entirely or not at all, so that it needs no validation on its own. */
  readonly isAtomic: boolean
  readonly validate: Action
  readonly perform: Action
  /** Reads back whether a rejected resource has the requested state anyway, because another process was faster. */
  readonly isReached?: (name: string, error: ResponseError) => boolean | Promise<boolean>
}

/**
 * Runs the stages, or only validates them, and returns the failures by resource. Throws ClientError if the cluster
 * becomes unreachable before anything has changed.
 */
export async function runChange(
  stages: readonly Stage[],
  mode: 'validate' | 'perform',
): Promise<ReadonlyMap<string, Failure>> {
  const errors = new Map<string, unknown>()
  const changed = new Map<string, readonly string[]>()
  const stageCounts = new Map<string, number>()
  for (const name of stages.flatMap(({ names }) => names)) stageCounts.set(name, (stageCounts.get(name) ?? 0) + 1)
  let outage: ClientError | undefined
  const run = async (stage: Stage, action: Action, selected: readonly string[]): Promise<void> => {
    const names = selected.filter((name) => !errors.has(name))
    const results = new Map<string, unknown>()
    try {
      // Without a connection, every further stage would wait for the timeout too.
      if (outage !== undefined) throw outage
      if (names.length > 0) await action(names, (name, error) => results.set(name, error))
      for (const [name, error] of results)
        if (error instanceof ResponseError && (await stage.isReached?.(name, error)) === true)
          results.set(name, undefined)
    } catch (error) {
      if (isOutage(error)) outage = error
      for (const name of names) if (!results.has(name)) results.set(name, error)
    }
    for (const [name, error] of results) if (error !== undefined) errors.set(name, error)
  }
  for (const stage of stages) {
    const isNeeded = (name: string): boolean => mode === 'validate' || !stage.isAtomic || stageCounts.get(name) !== 1
    await run(stage, stage.validate, stage.names.filter(isNeeded))
  }
  const ordered = stages.toSorted((a, b) => Number(a.isIrreversible) - Number(b.isIrreversible))
  for (const stage of mode === 'perform' ? ordered : []) {
    await run(stage, stage.perform, stage.names)
    for (const name of stage.names) if (!errors.has(name)) changed.set(name, [...(changed.get(name) ?? []), stage.part])
  }
  if (outage !== undefined && changed.size === 0) throw outage
  return new Map(Array.from(errors, ([name, error]) => [name, failureAfter(changed.get(name), name, error)]))
}

function isOutage(error: unknown): error is ClientError {
  return error instanceof ClientError && error.retriable
}

function failureAfter(parts: readonly string[] | undefined, name: string, error: unknown): Failure {
  const failure = failureOf(error, name)
  const done = parts === undefined ? [] : `The ${enumeration(parts)} of "${name}" were changed before this failure.`
  return failure.with({ resource: name, advice: [done, failure.advice ?? []].flat().join('\n') || undefined })
}

const concurrentResources = 20

/** Returns an action that makes separate requests for each resource. */
export function forEachResource(act: (name: string) => Promise<unknown>): Action {
  return async (names, settle) => {
    let outage: ClientError | undefined
    await forEachLimited(names, concurrentResources, async (name) => {
      if (outage !== undefined) return
      try {
        await act(name)
        settle(name)
      } catch (error) {
        if (isOutage(error)) outage = error
        else settle(name, error)
      }
    })
    if (outage !== undefined) throw outage
  }
}

/** Awaits a request whose need was checked just before, so that `error` means that another process was faster. */
export async function unlessAlreadyDone(error: ErrorName, request: Promise<void>): Promise<void> {
  await request.catch((thrown: unknown) => {
    if (!(thrown instanceof ResponseError) || thrown.error !== error) throw thrown
  })
}
