/** Applies a client fault to the application's clients on all brokers for a few seconds. */
import { injectIntoAll } from '../../../client/admin/faults.ts'
import { type ClientFault, plainClientFault } from '../../../common/client-faults.ts'
import { type ClientPoint, describePoint } from '../core/application/crash-points.ts'
import type { Attempt, CrashPointDeps } from './attempt.ts'

/** The faults outlast the short timeouts that applications set, but not the default session timeout of any client. */
const faults = {
  'clients:slow': { effect: 'slow', delayMs: 1500, jitterMs: 500, durationMs: 2000 },
  'clients:silence': { effect: 'silence', durationMs: 3000 },
  'clients:refuse': { effect: 'refuse', durationMs: 1000 },
} as const satisfies Readonly<Record<ClientPoint, Partial<ClientFault>>>

/** The number of recent client ids that are affected. Some clients choose a new id at each start. */
const maxClientIds = 32

/** Creates an attempt, which counts as not reached if the brokers reject the fault. */
export function clientAttempt(point: ClientPoint, deps: CrashPointDeps): Attempt {
  const { requests, adminClient, injector, recorder, until } = deps
  const fault = { ...plainClientFault, ...faults[point] }
  let isInjected = false
  return {
    async arm() {
      const clientIds = [...requests.clientIds].slice(-maxClientIds)
      try {
        await injectIntoAll(
          adminClient,
          clientIds.map((clientId) => ({ ...fault, clientId })),
        )
        isInjected = clientIds.length > 0
      } catch (error) {
        recorder.trouble(point, error)
      }
    },
    async run() {
      if (isInjected) await injector.during(point, describePoint(point), () => until(() => false, fault.durationMs))
      return isInjected
    },
  }
}
