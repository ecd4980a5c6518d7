/** Injects the fault of a crash point at a dependency: holds a request or its response, and acts while it waits. */
import type { Millis } from '../../../common/ids.ts'
import { type CallPoint, describeCallPoint, isHttpStatus, splitCallPoint } from '../core/application/call-points.ts'
import type { Profile } from '../core/application/events.ts'
import { commitWaitMs } from '../core/application/profile.ts'
import type { Dependency, HeldCall } from '../deps.ts'
import { type Attempt, type CrashPointDeps, HeldRequests, shutdownMs } from './attempt.ts'

/** How long connections are refused. That exhausts a few retries, and spans an automatic commit. */
const outageMs: Millis = 8000

/**
 * The duration of the `delay` fault: long enough for other requests to overtake a held request (`before`), and for a
 * client timeout of 5 s to expire while a response is held (`after`).
 */
const delaysMs = { before: 1000, after: 6000 } as const

/** How long all requests get an HTTP error status. That exhausts retries without a backoff. */
const statusMs: Millis = 1000

/** Creates an attempt at a crash point of one of the run's dependencies. */
export function callAttempt(point: CallPoint, profile: Profile, deps: CrashPointDeps): Attempt {
  const { processes, injector, until } = deps
  const { phase, dependency, number, action } = splitCallPoint(point)
  const proxy = deps.dependencies.get(dependency) as Dependency
  const held = new HeldRequests<HeldCall>()
  const wait = (ms: Millis): Promise<void> => until(() => false, ms)
  const release = (how: 'continue' | 'drop'): void => {
    proxy.disarm()
    for (const call of held.all.splice(0)) call.release(how)
  }
  const act = async (): Promise<void> => {
    switch (action) {
      case 'kill':
        // A correct application does not commit a record while the record's first request is pending.
        if (phase === 'before' && number === 1) await wait(commitWaitMs(profile))
        await processes.endAll('kill')
        release('drop')
        return processes.startAll()
      case 'stop': {
        let hasExited = false
        const stopping = processes.endAll('stop').finally(() => (hasExited = true))
        const releasing = until(() => hasExited, shutdownMs).then(() => release(hasExited ? 'drop' : 'continue'))
        await Promise.all([stopping, releasing])
        return processes.startAll()
      }
      case 'drop':
        return release('drop')
      case 'delay':
        return wait(delaysMs[phase])
      case '429':
      case '500': {
        const status = Number(action)
        proxy.arm('before', (call) => call.release(status))
        for (const call of held.all.splice(0)) call.release(status)
        return wait(statusMs)
      }
      case 'outage':
        await proxy.refuse()
        await wait(outageMs)
        return proxy.listen()
    }
  }
  return {
    arm() {
      let calls = 0
      // Other requests may overtake a held one, which exposes concurrent workers that commit past each other. No
      // response may pass, or the application could finish its work while it is being killed.
      const last = phase === 'after' && action === 'kill' ? Infinity : number
      proxy.arm(phase, (call) => (++calls >= number && calls <= last ? held.add(call) : call.release('continue')))
      return Promise.resolve()
    },
    async run(limitMs) {
      const isReached = (await held.first(deps, limitMs)) !== undefined && (proxy.isHttp || !isHttpStatus(action))
      if (isReached) await injector.during(point, describeCallPoint(point), act)
      release('continue')
      return isReached
    },
  }
}
