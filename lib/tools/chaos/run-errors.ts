/** The reasons why a chaos run ends without a verdict. */
import type { PartitionView } from './watcher.ts'

/** Thrown if the cluster is unhealthy before the first fault, in which case a run would prove nothing. */
export class UnhealthyClusterError extends Error {
  override readonly name = 'UnhealthyClusterError'
  readonly partitions: readonly PartitionView[]

  constructor(problem: string, partitions: readonly PartitionView[]) {
    super(problem)
    this.partitions = partitions
  }
}

/** Thrown if the user does not want to wait for the verdict. */
export class AbandonedRunError extends Error {
  override readonly name = 'AbandonedRunError'
}

/** Settles like `work`, or rejects with the reason of the signal. The caller must then end that work. */
export function raceAbort<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    if (signal.aborted) reject(signal.reason as Error)
    signal.addEventListener('abort', () => reject(signal.reason as Error))
    work.then(resolve, reject)
  })
}
