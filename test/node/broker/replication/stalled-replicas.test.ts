/** Tests which followers count as stalled, and how often that is logged. */
import t from 'tap'
import { StalledReplicas } from '../../../../lib/node/broker/replication/stalled-replicas.ts'
import { assertMatch, between } from '../../../support/assertions.ts'
import { SimulatedClock } from '../../../support/clock.ts'

/** Watches two partitions that end at offset 100, and whose follower is at offset 10. */
function watching(sendState = 'backoff') {
  const clock = new SimulatedClock()
  const levels: string[] = []
  const logger = { warn: () => levels.push('warn'), info: () => levels.push('info') }
  const session = { sendState }
  const replicator = { sendStateOf: () => session.sendState ?? undefined }
  const stalls = new StalledReplicas({ clock, logger, replicator })
  const broker = { fenced: false }
  /** Watches a partition with one follower. Only node 2 is in sync. */
  const watch = (partition: number, id: number) => {
    const follower = { id, heldEndOffset: 10 }
    const role = { kind: 'leader', followers: new Map([[id, follower]]), isr: { isr: [1, 2] } }
    const state = { role, log: { storedEndOffset: 100 }, cluster: { brokers: new Map([[id, broker]]) } }
    const leader = { topicName: 'orders', topicPartition: { partition }, state }
    stalls.watch(leader)
    return { leader, follower }
  }
  const followers = [0, 1].map((partition) => watch(partition, 2).follower)
  return { clock, levels, stalls, broker, followers, session, watch }
}

t.test('a follower is stalled after five seconds at one offset, but not while it advances slowly', async (t) => {
  const { clock, stalls, followers } = watching()
  await clock.pass(4900)
  t.strictSame(stalls.all, [])
  followers[0].heldEndOffset++
  await clock.pass(3000)
  assertMatch(t, stalls.all, [
    {
      topic: 'orders',
      partition: 1,
      replica: 2,
      endOffset: 10,
      leaderEndOffset: 100,
      stalledMs: between(5000, 7900),
      isInSync: true,
      waitingFor: 'leaderDisk',
    },
  ])
})

t.test('a stalled node causes one warning per minute, and one line when it has recovered', async (t) => {
  const { clock, levels, stalls, followers } = watching()
  await clock.pass(64_900)
  t.strictSame(levels, ['warn'])
  await clock.pass(5000)
  for (const follower of followers) follower.heldEndOffset = 100
  await clock.pass(70_000)
  t.strictSame(levels, ['warn', 'warn', 'info'])
  t.strictSame({ stalled: stalls.all, timers: clock.timers }, { stalled: [], timers: 0 })
})

t.test('the time for which a broker is fenced does not count', async (t) => {
  const { clock, levels, broker } = watching()
  broker.fenced = true
  await clock.pass(20_000)
  broker.fenced = false
  await clock.pass(4000)
  t.strictSame(levels, [])
  await clock.pass(4000)
  t.strictSame(levels, ['warn'])
})

t.test('a stall is blamed on what the partition is waiting for in the session', async (t) => {
  const states = {
    fetch: [null],
    throttle: ['throttled'],
    leaderDisk: ['queued', 'reading'],
    follower: ['sent', 'streaming'],
  }
  for (const [cause, list] of Object.entries(states))
    for (const state of list) {
      const { clock, stalls } = watching(state)
      await clock.pass(8000)
      t.equal(stalls.all[0].waitingFor, cause)
    }
})

t.test('a check between two pauses keeps the cause, unless the partition stays ready', async (t) => {
  for (const [pause, cause] of Object.entries({ throttled: 'throttle', backoff: 'leaderDisk' })) {
    const { clock, stalls, session } = watching(pause)
    await clock.pass(5500)
    const causes = []
    for (const state of ['ready', pause, 'ready', 'ready']) {
      session.sendState = state
      await clock.pass(1000)
      causes.push(stalls.all[0].waitingFor)
    }
    t.strictSame(causes, [cause, cause, cause, 'follower'])
  }
})

t.test('the longest stall comes first', async (t) => {
  const { clock, stalls, followers } = watching()
  await clock.pass(4000)
  followers[0].heldEndOffset++
  await clock.pass(8000)
  assertMatch(t, stalls.all, [
    { partition: 1, stalledMs: between(10_000, 12_000) },
    { partition: 0, stalledMs: between(6000, 8000) },
  ])
})

t.test('each stalled node is logged separately, even if it is not in sync', async (t) => {
  const { clock, levels, stalls, watch } = watching()
  await clock.pass(4000)
  watch(2, 3)
  await clock.pass(4000)
  t.strictSame(levels, ['warn'])
  await clock.pass(4000)
  t.strictSame(levels, ['warn', 'warn'])
  assertMatch(t, stalls.all.at(-1), { replica: 3, stalledMs: between(6000, 8000), isInSync: false })
})

t.test('the follower of a removed leader is no longer reported', async (t) => {
  const { clock, levels, stalls, watch } = watching()
  const { leader } = watch(2, 3)
  await clock.pass(8000)
  stalls.remove(leader)
  await clock.pass(2000)
  assertMatch(t, stalls.all, [{ replica: 2 }, { replica: 2 }])
  t.strictSame(levels, ['warn', 'warn', 'info'])
})

t.test('close stops the checks while followers are stalled', async (t) => {
  const { clock, stalls } = watching()
  await clock.pass(8000)
  stalls.close()
  t.equal(clock.timers, 0)
})
