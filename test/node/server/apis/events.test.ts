/** DescribeEvents: which events a client gets, and when. */
import t from 'tap'
import { systemClock } from '../../../../lib/common/system-deps.ts'
import { Turns } from '../../../../lib/io/turns.ts'
import { EventHistory } from '../../../../lib/node/events/event-history.ts'
import { describeEventsApi } from '../../../../lib/node/server/apis/10052-describe-events.ts'
import { eventText } from '../../../../lib/client/events/event-text.ts'
import { assertExcludes, assertRejects } from '../../../support/assertions.ts'
import { SimulatedClock } from '../../../support/clock.ts'
import { range } from '../../../support/range.ts'
import { change, config, Log, registered, topic } from '../../events/log.ts'

function nodeWith(log: Log) {
  const [clock, turns, listeners] = [new SimulatedClock(), new Turns(systemClock), new Set()]
  const quorum = Object.assign(log, {
    leader: 1,
    subscribe: (call) => (listeners.add(call), () => listeners.delete(call)),
  })
  const deps = { log, turns, pages: { list: async () => [] } }
  const metadataEvents = new EventHistory({ ms: Infinity, bytes: Infinity }, deps, log.images[log.startOffset])
  const api = describeEventsApi({ quorum, metadataEvents, clock, turns, clusterId: 'c' })
  async function request(fields = {}, context = {}) {
    const input = { fromOffset: 0, sinceMs: -1, maxWaitMs: 0, wantsRecords: false, ...fields }
    const response = await api.handle(input, { signal: new AbortController().signal, ...context })
    return { ...response, events: JSON.parse(response.events) }
  }
  return { request, clock, listeners }
}

const allowing = (permission: string) => ({
  authorizer: { allows: (_, operation, { type, name }) => `${operation} ${type} ${name}` === permission },
})

t.test('a client sees only the events of the resources that it may describe', async (t) => {
  const log = new Log()
  log.epoch = 1
  log.add(registered(1), ...topic('a'), ...topic('b'), { type: 'featureLevel', name: 'group.version', level: 1 })
  log.add(...['id-a', 'id-b'].map((topicId) => change({ topicId, isr: [1, 2] })))
  log.add(config('topic', 'a', 'retention.ms', '1'), config('group', 'g', 'share.auto.offset.reset', 'latest'))
  log.add(config('broker', '', 'min.insync.replicas', '2'), { type: 'clientQuota', entity: {}, key: 'k', value: 1 })
  const acl = { resourceType: 'cluster', principal: 'User:u', host: '*' }
  log.add({ type: 'acl', ...acl }, { type: 'scramCredential', user: 'u', mechanism: 'SCRAM-SHA-256' })
  const { request } = nodeWith(log)
  const visible = {
    nothing: [],
    'describe topic a': ['topic', 'isr'],
    'describeConfigs topic a': ['config topic'],
    'describeConfigs group g': ['config group'],
    'describeConfigs cluster kafka-cluster': ['config broker', 'quota'],
    'describe cluster kafka-cluster': ['election', 'node', 'unfenced', 'feature', 'acl', 'user'],
  }
  for (const [permission, kinds] of Object.entries(visible)) {
    const { events, nextOffset } = await request({}, allowing(permission))
    const nameOf = ({ kind, change, resourceType }) =>
      change === 'unfenced' ? change : `${kind} ${resourceType ?? ''}`.trim()
    t.strictSame([events.map(nameOf), nextOffset], [kinds, 5], permission)
    assertExcludes(t, JSON.stringify(events), /id-b|"b"/)
    await assertRejects(t, request({ wantsRecords: true }, allowing(permission)), {
      error: 'CLUSTER_AUTHORIZATION_FAILED',
    })
  }
  const [, shrunk] = (await request({}, allowing('describe topic a'))).events
  t.equal(eventText(shrunk).text, 'a/0: node 3 left the ISR. In sync: 1, 2.')
  t.equal((await request({ wantsRecords: true }, allowing('clusterAction cluster kafka-cluster'))).events.length, 5)
})

t.test('a gap is a response of its own, and large histories take several responses', async (t) => {
  const log = new Log()
  for (const index of range(300)) log.add(config('broker', '', 'compression.type', String(index).padEnd(5000)))
  log.startOffset = 10
  const { request } = nodeWith(log)
  const pages = [await request()]
  while (pages.at(-1).nextOffset < 300) pages.push(await request({ fromOffset: pages.at(-1).nextOffset }))
  t.strictSame(pages[0].events, [{ offset: 0, timestamp: -1, kind: 'gap', endOffset: 10 }])
  t.equal(pages.length, 4)
  t.strictSame(
    pages.slice(1).flatMap(({ events }) => events),
    log.events(10),
  )
})

t.test('a request waits for the next entry, until its time is up or its client leaves', async (t) => {
  for (const end of ['entry', 'timeout', 'leaving']) {
    const [log, connection] = [new Log(), new AbortController()]
    const { request, clock, listeners } = nodeWith(log)
    const waiting = request({ maxWaitMs: 1000 }, { signal: connection.signal })
    const expected = end === 'entry' ? log.add(...topic('a')) : []
    if (end === 'entry') for (const listener of listeners) listener({}, log.image)
    else if (end === 'timeout') clock.advance(1000)
    else connection.abort()
    t.strictSame([(await waiting).events, listeners.size, clock.timers], [expected, 0, 0], end)
  }
})
