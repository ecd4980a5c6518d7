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

t.test('a fault that needs the session timeout lasts longer by its excess, and so does its command', async (t) => {
  const done = async () => undefined
  const actions = { kill: done, start: done, pause: done, resume: done, inject: done, heal: done }
  const clock = { ...systemClock, after: (_, callback: () => void) => (setImmediate(callback), { cancel() {} }) }
  const deps = { client: { clock }, actions, processes: async () => new Map() }
  const commandsWith = async (sessionTimeoutMs?: number) => {
    let now = 0
    const log = { now: () => (now += 1000), add: () => undefined }
    const cluster = { nodes: [1, 2], brokers: [1, 2], isHealthy: () => true, sessionTimeoutMs }
    const injector = new FaultInjector(deps, cluster, log, new AbortController().signal)
    const target = { who: 'node', place: 0 }
    await injector.runAll(
      ['kill', 'pause', 'isolate'].map((kind) => ({ kind, target, atMs: 0, holdMs: 3000 })),
      0,
    )
    return [...injector.commands.values()].map((command) => command.split(' ').at(-1))
  }
  t.strictSame(await commandsWith(9000), ['3000ms', '10000ms', '10000ms'])
  for (const timeoutMs of [undefined, 500, 2000])
    t.strictSame(await commandsWith(timeoutMs), ['3000ms', '3000ms', '3000ms'])
})
