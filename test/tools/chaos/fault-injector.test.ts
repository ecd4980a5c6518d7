/** Tests the injection of a schedule. */
import t from 'tap'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { FaultInjector } from '../../../lib/tools/chaos/fault-injector.ts'

t.test('a run whose time is over still injects its first fault, with its direction, and no other', async (t) => {
  const injections = []
  const actions = { inject: async (injection) => injections.push(injection), heal: async () => undefined }
  const deps = { client: { clock: systemClock }, actions, processes: async () => new Map() }
  const cluster = { nodes: [1, 2], brokers: [1, 2], isHealthy: () => false }
  const log = { now: () => 10_000, add: () => undefined }
  const fault = { kind: 'one-way', direction: 'out', target: { who: 'node', place: 1 }, atMs: 0, holdMs: 0 }
  await new FaultInjector(deps, cluster, log, new AbortController().signal).run([fault, fault], 1000)
  t.strictSame(injections, [{ scope: 'links', node: 2, peer: 'all', fault: { kind: 'cut' }, direction: 'out' }])
})
