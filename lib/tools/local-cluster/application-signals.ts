/** Determines which faults can be injected into the process of an application on this system. */
import { signalFor } from '../../platform/signals.ts'

/** Whether a kind of fault can be injected. Unlike a node, an application has no control channel to replace signals. */
export function canInject(kind: string): boolean {
  if (kind !== 'app-stop' && kind !== 'app-pause') return true
  return signalFor(kind === 'app-stop' ? 'stop' : 'pause') !== undefined
}
