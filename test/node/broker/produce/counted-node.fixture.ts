/**
 * A node that counts its JavaScript calls, for request-cost.long.test.ts. Its arguments are its configs as JSON, and
 * the cluster id. After the message "pause", its clock stops, so that timers do not affect the counts.
 */
import { createHook } from 'node:async_hooks'
import { Session } from 'node:inspector'
import type { Clock } from '../../../../lib/common/deps.ts'

// V8 counts calls only in functions that it compiles after this point.
const session = new Session()
session.connect()
session.post('Profiler.enable')
session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: false })

const { systemClock } = await import('../../../../lib/common/system-deps.ts')
const { configOf } = await import('../../../../lib/config/resolve.ts')
const { silentLogger } = await import('../../../../lib/node/start/process/logger.ts')
const { startNode } = await import('../../../../lib/node/start/start.ts')
const { DiskPace } = await import('../../../../storage/disk/disk-pace.ts')

// A slow write during the startup would move all writes to the thread pool, because the paused clock never ends that.
const diskTimings = Object.getOwnPropertyDescriptors(DiskPace.prototype)
Object.assign(DiskPace.prototype, { wrote() {}, synced() {} })

const times = { now: 0, monotonic: 0 }
let isPaused = false
let startedTimers = 0
const clock: Clock = {
  now: () => (isPaused ? times.now : systemClock.now()),
  monotonic: () => (isPaused ? times.monotonic : systemClock.monotonic()),
  after(delayMs, callback) {
    startedTimers++
    return systemClock.after(delayMs, () => (isPaused ? undefined : callback()))
  },
}

const resources: Record<string, number> = {}
const hook = createHook({ init: (_, type) => (resources[type] = (resources[type] ?? 0) + 1) })

/** Returns the number of calls of each function since the last call of this function, apart from Node.js's own. */
function takeCalls(): (readonly [string, number])[] {
  const calls: (readonly [string, number])[] = []
  session.post('Profiler.takePreciseCoverage', (_, { result }) => {
    // Callbacks would be counted as calls of the next round.
    for (const { functions } of result.filter(({ url }) => url.startsWith('file:')))
      for (const { functionName, ranges } of functions) calls.push([functionName, ranges[0]?.count ?? 0])
  })
  return calls
}

const commands: Record<string, () => unknown> = {
  pause() {
    Object.assign(times, { now: clock.now(), monotonic: clock.monotonic() })
    if (isPaused) Object.defineProperties(DiskPace.prototype, diskTimings)
    isPaused = true
    hook.disable()
    takeCalls()
    return {}
  },
  // The hook makes its own calls, so resources are counted after the calls.
  calls() {
    const calls = takeCalls()
    startedTimers = 0
    hook.enable()
    return calls
  },
  resources: () => ({ ...resources, timers: startedTimers }),
}
process.on('message', (command: string) => process.send?.(commands[command]?.()))

const [configs = '', clusterId] = process.argv.slice(2)
const node = await startNode({
  config: configOf(JSON.parse(configs)),
  logger: silentLogger,
  clock,
  clusterId,
  onFailure: (error) => {
    throw error
  },
})
process.send?.({ port: node.client?.port })
