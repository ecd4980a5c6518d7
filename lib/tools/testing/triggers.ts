/** Implements `at()` of a test cluster, which arms a fault for the next matching requests. */
import { keepProcessAlive } from '../../common/system-deps.ts'
import { armTrigger, type TriggerOptions } from '../chaos/trigger.ts'
import { usageFailure } from '../common/failure.ts'
import { localClientDeps } from '../local-cluster/node-client.ts'
import type { TestNodes } from './nodes.ts'
import { endWorker, type Worker } from './workers.ts'

/** Duplicates the public type in index.ts, which must not export types from other files. */
interface Trigger {
  readonly done: Promise<number>
  cancel(): Promise<void>
}

const optionNames = ['topic', 'group', 'clientId', 'times', 'error', 'kill']

/** Arms a trigger, and keeps it in `armed` until it is done. Throws Failure. */
export async function addTrigger(
  nodes: TestNodes,
  armed: Set<Trigger>,
  point: string,
  options: Omit<TriggerOptions, 'kill'> & { readonly kill?: Worker },
): Promise<Trigger> {
  const unknown = Object.keys(options).find((name) => !optionNames.includes(name))
  if (unknown !== undefined)
    throw usageFailure(`at() has no option "${unknown}".`, `Its options are ${optionNames.join(', ')}.`)
  const { kill: worker } = options
  const kill = worker && (() => endWorker(worker, 'kill'))
  const started = await armTrigger(nodes.brokers, localClientDeps('memory'), point, { ...options, kill })
  const trigger: Trigger = {
    done: started.done
      .then(({ length }) => length)
      .finally(keepProcessAlive())
      .finally(() => armed.delete(trigger)),
    cancel: async () => {
      started.cancel()
      await Promise.allSettled([started.done])
    },
  }
  armed.add(trigger)
  return trigger
}
