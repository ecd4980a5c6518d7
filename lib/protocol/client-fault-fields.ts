/** Converts client faults to and from InjectFaults (10001). */
import { type ClientFault, clientEffects } from '../common/client-faults.ts'
import { errorCode, errorName } from '../common/errors.ts'
import { faultProblem } from '../common/faults.ts'
import type { RequestOf } from './schema.ts'
import type { injectFaults } from './schemas/10001-inject-faults.ts'

/** The wire representation of a client fault. */
export type ClientFaultFields = RequestOf<typeof injectFaults>['clientFaults'][number]

export function clientFaultFields({ kind: _, error, ...fault }: ClientFault): ClientFaultFields {
  return {
    ...fault,
    apis: [...fault.apis],
    durationMs: fault.durationMs ?? -1,
    bytesPerSecond: fault.bytesPerSecond ?? -1,
    errorCode: errorCode(error ?? 'NONE'),
  }
}

/** Converts fields to a fault. Returns a message if they are invalid. */
export function clientFaultOf({ errorCode: code, ...fields }: ClientFaultFields): ClientFault | string {
  const effect = clientEffects.find((known) => known === fields.effect)
  if (effect === undefined) return `unknown effect "${fields.effect.slice(0, 40)}"`
  const fault: ClientFault = {
    kind: 'client',
    ...fields,
    effect,
    durationMs: fields.durationMs === -1 ? null : fields.durationMs,
    bytesPerSecond: fields.bytesPerSecond === -1 ? null : fields.bytesPerSecond,
    error: code === 0 ? null : errorName(code),
  }
  return faultProblem(fault) ?? fault
}
