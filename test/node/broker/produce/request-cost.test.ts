/**
 * Limits the work for one replicated Produce. The test counts operations instead of measuring time, and stops the
 * nodes' clock so that heartbeats and other background work do not affect the counts.
 */
import { createHook } from 'node:async_hooks'
import t, { type Test } from 'tap'
import type { Clock } from '../../../../lib/common/deps.ts'
import { systemClock, systemRandom } from '../../../../lib/common/system-deps.ts'
import { produce } from '../../../../lib/protocol/schemas/00-produce.ts'
import { freePort } from '../../../../lib/tools/local-cluster/port-search.ts'
import { connectTo, createTopicOn } from '../../../bench/target.ts'
import { batchOf, testNode } from '../../server/node.ts'

/** The real clock, except that time stands still and timers wait between `pause` and `resume`. */
class PausableClock implements Clock {
  startedTimers = 0
  #pausedAt: number | undefined
  readonly #due = new Set<() => void>()

  now = () => systemClock.now()
  monotonic = () => this.#pausedAt ?? systemClock.monotonic()

  after(delayMs: number, callback: () => void) {
    this.startedTimers++
    const fire = (): void => callback()
    const timer = systemClock.after(delayMs, () => (this.#pausedAt === undefined ? fire() : this.#due.add(fire)))
    return {
      cancel: () => {
        timer.cancel()
        this.#due.delete(fire)
      },
    }
  }

  pause(): void {
    this.#pausedAt = systemClock.monotonic()
  }

  resume(): void {
    this.#pausedAt = undefined
    for (const fire of this.#due) fire()
    this.#due.clear()
  }
}

/** Starts a controller that is also a broker, and two more brokers. Returns their addresses. */
async function startBrokers(t: Test, clock: Clock): Promise<string[]> {
  const controllerPort = await freePort()
  const clusterId = systemRandom.uuid()
  const addresses: string[] = []
  for (const id of [1, 2, 3]) {
    const configs = {
      'node.id': String(id),
      'process.roles': id === 1 ? 'broker,controller' : 'broker',
      listeners: `PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:${id === 1 ? controllerPort : await freePort()}`,
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.bootstrap.servers': id === 1 ? '' : `127.0.0.1:${controllerPort}`,
      'controlled.shutdown.enable': 'false',
    }
    addresses.push(`127.0.0.1:${(await testNode(t, configs, { clock, clusterId })).port}`)
  }
  return addresses
}

t.test('a replicated Produce needs a limited number of timers, callbacks and promises', async (t) => {
  const clock = new PausableClock()
  const addresses = await startBrokers(t, clock)
  const [leader] = await createTopicOn({ name: 'the cluster', addresses, pids: [] }, 'orders', 1)
  const wire = await connectTo(leader?.address ?? '')
  t.teardown(() => wire.close())
  const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: batchOf('one record') }] }]
  const write = async (): Promise<number | undefined> => {
    const { responses } = await wire.request(produce, 9, {
      transactionalId: null,
      acks: -1,
      timeoutMs: 30_000,
      topicData,
    })
    return responses[0]?.partitionResponses[0]?.baseOffset
  }
  await write()

  const requests = 100
  const created = new Map<string, number>()
  const hook = createHook({ init: (_, type) => created.set(type, (created.get(type) ?? 0) + 1) })
  clock.pause()
  clock.startedTimers = 0
  hook.enable()
  let lastOffset
  for (let i = 0; i < requests; i++) lastOffset = await write()
  hook.disable()
  const timers = clock.startedTimers
  clock.resume()

  t.equal(lastOffset, requests)
  // Each limit applies to the sum over the leader, both followers and the test's client.
  for (const [what, total, limit] of [
    ['timers', timers, 3],
    ['setImmediate callbacks', created.get('Immediate'), 5],
    ['promises', created.get('PROMISE'), 45],
  ] as const) {
    const perRequest = Math.round((total ?? NaN) / requests)
    t.ok(perRequest <= limit, `${perRequest} ${what} per request; the limit is ${limit}`)
  }
})
