/**
 * Log and disk state reporting by a broker, and its contact with the controller. Contact
 * lasts for one session timeout after the last successful heartbeat was sent. A broker with a full disk is never in
 * contact.
 */
import t from 'tap'
import { ApiError } from '../../../lib/common/errors.ts'
import type { ControllerRequest } from '../../../lib/node/controller/requests.ts'
import { emptyImage } from '../../../lib/node/metadata/image.ts'
import { BrokerRegistration } from '../../../lib/node/membership/broker-registration.ts'
import { leaseTimes } from '../../../lib/node/liveness/times.ts'
import { LeaseWatch } from '../../../lib/node/membership/lease-watch.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import type { Quorum } from '../../../lib/node/quorum/types.ts'
import { StorageError, type StoreState } from '../../../storage/types.ts'
import { assertMatch } from '../../support/assertions.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { turns } from '../broker/fixture.ts'

/** A broker whose controller responds as the test specifies. */
function testBroker() {
  const clock = new SimulatedClock()
  const contactLost: boolean[] = []
  const requests: ControllerRequest[] = []
  let onFull = (): void => undefined
  let losses = 0
  const controller = { answers: true, isFenced: false, answerAfterMs: 0 }
  const store = {
    keptLogs: true,
    lossReported: async (): Promise<void> => void losses++,
    logs: {
      state: 'open' as StoreState,
      onFull: (listener: (full: boolean) => void) => void (onFull = () => listener(store.logs.state === 'full')),
    },
  }
  const request = async (one: ControllerRequest, timeoutMs = 0): Promise<unknown> => {
    const { kind } = one
    requests.push(one)
    if (kind !== 'brokerHeartbeat') return { brokerEpoch: 5 }
    const { answers, isFenced, answerAfterMs } = controller
    await new Promise<void>((resolve) => void clock.after(answers ? answerAfterMs : timeoutMs, resolve))
    if (!answers) throw new ApiError('NOT_CONTROLLER')
    return { isFenced, isCaughtUp: true, shouldShutDown: false }
  }
  const quorum: Quorum = {
    image: emptyImage,
    appliedEndOffset: 0,
    leader: 2,
    epoch: 1,
    request: request as Quorum['request'],
    async *history() {},
    subscribe: () => () => undefined,
    close: async () => undefined,
    status: () => ({ role: 'follower', isVoter: true, highWatermark: 0, logEndOffset: 0, voters: [] }),
  }
  const options = {
    nodeId: 1,
    directoryId: 'd',
    incarnationId: 'i',
    endpoints: [],
    rack: undefined,
    heartbeatMs: 500,
    sessionTimeoutMs: 3000,
    registrationTimeoutMs: 1000,
  }
  const disk = { isStalled: false }
  const isDiskStalled = (): boolean => disk.isStalled
  const directoryCheck = { isOutdated: () => false, registered: () => undefined }
  const lease = new LeaseWatch(leaseTimes(options.sessionTimeoutMs, options.heartbeatMs), {
    nodeId: 1,
    clock,
    logger: silentLogger,
    pausedMs: () => 0,
    majoritySilentMs: () => 0,
    observe: () => ({ received: 0, applied: 0, peers: [], mayHaveQuorum: true, disk: 'good' }),
  })
  const broker = new BrokerRegistration(options, {
    lease,
    quorum,
    store,
    isDiskStalled,
    directoryCheck,
    clock,
    logger: silentLogger,
  })
  lease.leaders = {
    contactChanged: (isLost) => isLost === contactLost.at(-1) || contactLost.push(isLost),
    heartbeatOverdue: () => undefined,
    followedUntil: -Infinity,
  }
  const advance = async (ms: number): Promise<void> => {
    for (let i = 0; i < ms; i += 50) {
      clock.advance(50)
      await turns(2)
    }
  }
  const start = async (): Promise<void> => {
    await broker.register()
    const unfenced = broker.startHeartbeats()
    await advance(100)
    await unfenced
  }
  const setDisk = (state: StoreState): void => {
    store.logs.state = state
    onFull()
  }
  return {
    broker,
    controller,
    clock,
    store,
    disk,
    contactLost,
    requests,
    advance,
    start,
    setDisk,
    losses: () => losses,
  }
}

t.test('a broker reports lost logs when it registers, and then records that it has reported them', async (t) => {
  const whole = testBroker()
  await whole.broker.register()
  assertMatch(t, whole.requests, [{ kind: 'registerBroker', keptLogs: true }])
  t.equal(whole.losses(), 0)
  const lost = testBroker()
  lost.store.keptLogs = false
  await lost.broker.register()
  assertMatch(t, lost.requests, [{ kind: 'registerBroker', keptLogs: false }])
  t.equal(lost.losses(), 1)
  const full = testBroker()
  full.store.keptLogs = false
  full.store.lossReported = () => Promise.reject(new StorageError('full', 'no space'))
  await full.broker.register()
  t.equal(full.broker.brokerEpoch, 5, 'registered, though the loss will be reported again at the next start')
})

t.test('a disk state change is reported immediately', async (t) => {
  const { broker, requests, advance, start, setDisk } = testBroker()
  await start()
  const heartbeats = (): readonly boolean[] =>
    requests.flatMap((one) => (one.kind === 'brokerHeartbeat' ? [one.isDiskFull] : []))
  const before = heartbeats().length
  setDisk('full')
  await advance(50)
  t.strictSame(heartbeats().slice(before), [true])
  setDisk('open')
  await advance(50)
  t.strictSame(heartbeats().slice(before), [true, false])
  await advance(600)
  t.strictSame(heartbeats().slice(before), [true, false, false], 'then at the usual interval')
  setDisk('full')
  setDisk('open')
  await advance(200)
  t.equal(heartbeats().at(-1), false, 'a change during a heartbeat is reported by the next one')
  broker.stop()
})

t.test(
  'controller contact is lost one session timeout after the last successful heartbeat, until the next succeeds',
  async (t) => {
    const { broker, controller, contactLost, advance, start } = testBroker()
    await start()
    await advance(10_000)
    t.strictSame(contactLost, [])
    controller.answers = false
    await advance(2400)
    t.strictSame(contactLost, [], 'the session has not expired')
    await advance(700)
    t.strictSame(contactLost, [true])
    controller.answers = true
    await advance(4000)
    t.strictSame(contactLost, [true, false])
    broker.stop()
  },
)

t.test('session expiry is detected from the clock, before the timer fires', async (t) => {
  const { broker, controller, clock, contactLost, advance, start } = testBroker()
  t.equal(broker.lease.isExpired, false, 'no session yet')
  await start()
  controller.answers = false
  await advance(600)
  t.equal(broker.lease.isExpired, false)
  clock.suspend(10_000)
  t.strictSame([contactLost, broker.lease.isExpired], [[], true])
  controller.answers = true
  await advance(4000)
  t.equal(broker.lease.isExpired, false)
  broker.stop()
})

t.test('the session stays expired if a heartbeat response is late or reports the broker as fenced', async (t) => {
  const { broker, controller, contactLost, advance, start } = testBroker()
  await start()
  controller.isFenced = true
  await advance(4000)
  t.strictSame(contactLost, [true])
  controller.isFenced = false
  controller.answerAfterMs = 2800
  await advance(10_000)
  t.strictSame(contactLost, [true])
  controller.answerAfterMs = 100
  await advance(4000)
  t.strictSame(contactLost, [true, false])
  broker.stop()
})

t.test(
  'a broker with a full disk redirects clients as if it had lost contact with the controller, although heartbeats succeed',
  async (t) => {
    const { broker, store, contactLost, advance, start } = testBroker()
    await start()
    store.logs.state = 'full'
    await advance(1000)
    t.strictSame(contactLost, [true])
    await advance(5000)
    store.logs.state = 'open'
    await advance(1000)
    t.strictSame(contactLost, [true, false])
    broker.stop()
    await advance(10_000)
    t.strictSame(contactLost, [true, false], 'no more calls after stop')
  },
)

t.test('a stalled disk is reported in heartbeats, and redirects waiting clients to other brokers', async (t) => {
  const { broker, disk, requests, contactLost, start, advance } = testBroker()
  const lastReport = (): boolean | undefined =>
    requests.flatMap((request) => (request.kind === 'brokerHeartbeat' ? request.isDiskFull : [])).at(-1)
  await start()
  disk.isStalled = true
  await advance(1000)
  t.strictSame([lastReport(), contactLost], [true, [true]])
  disk.isStalled = false
  await advance(1000)
  t.strictSame([lastReport(), contactLost], [false, [true, false]])
  broker.stop()
})

t.test('contact is lost as soon as a full disk is reported', async (t) => {
  const { broker, contactLost, start, setDisk } = testBroker()
  await start()
  setDisk('full')
  t.strictSame(contactLost, [true])
  broker.stop()
})

t.test('after a pause, only the controller of another node renews the lease immediately', async (t) => {
  for (const controllerId of [1, 2]) {
    const { broker, clock, advance, start } = testBroker()
    broker.controllerSeen(controllerId)
    await start()
    clock.advance(5000)
    await advance(700)
    t.equal(broker.lease.isExpired, controllerId === 1)
    await advance(1000)
    t.equal(broker.lease.isExpired, false)
    broker.stop()
  }
})

t.test('requests are held until the lease or the followers confirm the leaders, for at most one session', async (t) => {
  const endings = {
    renewal: ({ controller }) => (controller.isFenced = false),
    followers: ({ broker }) => (broker.lease.leaders.followedUntil = Infinity),
    'full disk': ({ setDisk }) => setDisk('full'),
    shutdown: ({ broker }) => broker.stop(),
    timeout: ({ advance }) => advance(2000),
  }
  for (const [name, end] of Object.entries(endings)) {
    const stage = testBroker()
    const { broker, controller, advance, start } = stage
    await start()
    controller.isFenced = true
    await advance(3100)
    let isResumed = false
    broker.lease.hold(() => (isResumed = true))
    await advance(1000)
    t.strictSame({ holds: broker.lease.holdsRequests, isResumed }, { holds: true, isResumed: false })
    await end(stage)
    await advance(200)
    t.strictSame({ holds: broker.lease.holdsRequests, isResumed }, { holds: false, isResumed: true }, name)
    broker.stop()
  }
})
