/** Tests the record routes: pagination by time, resumable streams, search, and access to single records. */
import t from 'tap'
import { Cluster } from '../../../lib/client/cluster.ts'
import { Producer } from '../../../lib/client/index.ts'
import type { RecordJson } from '../../../lib/client/consumer/record-json.ts'
import { assertMatch, containing } from '../../support/assertions.ts'
import { until } from '../../support/waiting.ts'
import { nodeWithHttp } from './node-http.ts'

const { url, ask, cluster } = await nodeWithHttp(t, { 'samsa.http.allowed.origins': 'http://localhost:5173/' })

interface Page {
  readonly records: readonly (RecordJson & { readonly cut?: object })[]
  readonly more: boolean
  readonly older: string
  readonly newer: string
  readonly silent: readonly unknown[]
}

const page = async (path: string): Promise<Page> => (await ask('GET', path)).json as Page
const lines = async (path: string): Promise<readonly RecordJson[]> =>
  (await ask('GET', path)).text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as RecordJson]))

const followMs = 60_000

interface Event {
  readonly event: string
  readonly id: string
  readonly data: { readonly value?: unknown; readonly done?: boolean }
}

/** Collects events like an EventSource until `isEnough` returns true. `lastId` is sent as Last-Event-ID. */
async function follow(path: string, lastId: string, isEnough: (event: Event) => boolean): Promise<readonly Event[]> {
  const headers = { accept: 'text/event-stream', ...(lastId === '' ? {} : { 'last-event-id': lastId }) }
  const response = await fetch(`${url}${path}`, { headers, signal: AbortSignal.timeout(followMs) })
  const events: Event[] = []
  let rest = ''
  for await (const chunk of response.body as AsyncIterable<Uint8Array>) {
    const parts = (rest + Buffer.from(chunk).toString()).split('\n\n')
    rest = parts.pop() ?? ''
    for (const part of parts) {
      const fields = new Map(part.split('\n').map((line) => line.split(/: (.*)/s, 2) as [string, string]))
      const data = JSON.parse(fields.get('data') ?? '{}') as Event['data']
      events.push({ event: fields.get('event') ?? 'message', id: fields.get('id') ?? '', data })
      if (isEnough(events.at(-1) as Event)) return events
    }
  }
  return events
}

t.test('pages through the newest records of all partitions without gaps', async (t) => {
  await ask('POST', '/api/topics', { name: 'orders', partitions: 4 })
  const times = Array.from({ length: 90 }, (_, index) => 1_700_000_000_000 + index)
  // Partition 0 gets two thirds of the records, and partition 3 gets none.
  await using producer = new Producer({ bootstrapServers: cluster.bootstrap })
  const partitionOf = (index: number): number => (index % 3 === 0 ? 1 + (index % 2) : 0)
  await Promise.all(
    times.map((index) =>
      producer.send('orders', { value: String(index), timestamp: index, partition: partitionOf(index) }),
    ),
  )
  const seen: (readonly number[])[] = []
  const newest = await page('/api/topics/orders/records?limit=20')
  let { records, more, older } = newest
  for (; ; { records, more, older } = await page(`/api/topics/orders/records?limit=20&before=${older}`)) {
    seen.push(records.map(({ timestamp }) => timestamp))
    if (!more) break
  }
  t.strictSame(seen.flat(), times.toReversed())
  t.equal(seen[0]?.length, 20)
  const forward = await page(`/api/topics/orders/records?limit=30&from=${times[40]}`)
  t.strictSame(
    forward.records.map(({ timestamp }) => timestamp),
    times.slice(40, 70),
    'a start time lists the oldest records first',
  )
  const rest = await page(`/api/topics/orders/records?limit=30&after=${forward.newer}`)
  t.strictSame([rest.records.length, rest.more], [20, false])
  await ask('POST', '/topics/orders/records?partition=3', 'new')
  assertMatch(t, (await page(`/api/topics/orders/records?after=${newest.newer}`)).records, [
    { partition: 3, value: 'new' },
  ])
  assertMatch(t, (await page('/api/topics/orders/records?partition=0&before=2')).records, [
    { offset: 1 },
    { offset: 0 },
  ])
})

t.test('resumes a stream from its last event id in all partitions', async (t) => {
  await ask('POST', '/api/topics', { name: 'gone' })
  const gone = follow('/topics/gone/records', '', ({ event }) => {
    if (event === 'progress') void ask('DELETE', '/api/topics/gone')
    return event === 'failure'
  })
  const path = '/topics/orders/records?from=beginning'
  const got: unknown[] = []
  let id = ''
  for (const count of [1, 7, 30, 1000]) {
    let left = count
    const events = await follow(
      path,
      id,
      ({ event, data }) => (event === 'message' && --left === 0) || data.done === true,
    )
    for (const { event, data } of events) if (event === 'message') got.push(data.value)
    id = events.at(-1)?.id ?? ''
  }
  t.strictSame([got.length, new Set(got).size], [91, 91], 'each record is delivered once')

  // The first event has an id, so that a client can resume even before it has received a record.
  const [first] = await follow('/topics/orders/records', '', () => true)
  assertMatch(t, first, { event: 'progress', id: /./, data: { done: true } })
  await ask('POST', '/topics/orders/records?partition=2', 'while it was away')
  await ask('PATCH', '/api/topics/orders', { partitions: 5 })
  await ask('POST', '/topics/orders/records?partition=4', 'in a new partition')
  let left = 2
  const missed = await follow(
    '/topics/orders/records',
    first?.id ?? '',
    ({ event }) => event === 'message' && --left === 0,
  )
  t.strictSame(missed.flatMap(({ event, data }) => (event === 'message' ? [data.value] : [])).sort(), [
    'in a new partition',
    'while it was away',
  ])

  const all = await follow('/topics/orders/records?until=end&limit=3', '', ({ event }) => event === 'end')
  t.equal(all.filter(({ event }) => event === 'message').length, 3, 'until=end alone reads from the beginning')
  const again = await ask('GET', path, undefined, {
    accept: 'text/event-stream',
    'last-event-id': all.at(-1)?.id ?? '',
  })
  t.equal(again.status, 204, 'status 204 stops the browser from reconnecting')
  t.equal((await ask('GET', `${path}&after=nonsense`)).status, 400)

  await ask('DELETE', '/api/topics/orders')
  await ask('POST', '/api/topics', { name: 'orders', partitions: 1 })
  await until('the producer knows the new topic', async () => {
    const { status } = await ask('POST', '/topics/orders/records?partition=0', 'of the new topic')
    return status === 201
  })
  const [, newest] = await follow('/topics/orders/records', id, ({ event }) => event === 'message')
  t.equal(newest?.data.value, 'of the new topic', 'a recreated topic is read from its beginning')
  assertMatch(t, (await gone).at(-1), { event: 'failure' }, 'tailing a deleted topic ends with a failure event')
})

t.test('record search matches the decoded text, and reports when it has scanned all records', async (t) => {
  await ask('POST', '/api/topics', { name: 'cities' })
  const stored = [
    '{"city": "\\u6771\\u4eac"}',
    '{"page": "shop\\/tea"}',
    '{"name": "Ju\u0308rgen", "n": 3}',
    '{"n": 12}',
  ]
  for (const value of stored) await ask('POST', '/topics/cities/records', value)
  const search = async (parameters: object): Promise<readonly unknown[]> => {
    const query = new URLSearchParams({ until: 'end', ...parameters }).toString()
    return (await lines(`/topics/cities/records?${query}`)).map(({ offset }) => offset)
  }
  t.strictSame(await search({ search: '東京' }), [0])
  t.strictSame(await search({ search: 'shop/tea' }), [1])
  t.strictSame(await search({ search: 'j\u00fcrgen' }), [2], 'composed and decomposed letters match')
  t.strictSame(await search({ where: "n > 5 or city like '%京'" }), [0, 3])
  t.strictSame(await search({ search: 'tea', in: 'key,value' }), [1])
  for (const parts of ['values', 'key,header', ''])
    t.equal((await ask('GET', `/topics/cities/records?until=end&search=tea&in=${parts}`)).status, 400, `in=${parts}`)
  const bad = await ask('GET', '/topics/cities/records?where=n%20>')
  assertMatch(t, bad, { status: 400, json: { message: /Expected a value/ } })
  const events = await follow('/topics/cities/records?from=beginning&where=m=1', '', ({ data }) => data.done === true)
  assertMatch(
    t,
    events.at(-1)?.data,
    { read: 4, found: 0, total: 4, hint: /no record has a value for "m"/ },
    'progress is reported while the stream keeps following',
  )
  const where = encodeURIComponent('_topic::int is null')
  const matched = await follow(
    `/topics/cities/records?from=beginning&where=${where}`,
    '',
    ({ data }) => data.done === true,
  )
  assertMatch(t, matched.at(-1)?.data, { found: 4, hint: /could not convert 4 values/ }, 'despite the matches')
})

t.test('truncates long values in lists, but not in the single-record route', async (t) => {
  const value = 'ü'.repeat(1000)
  assertMatch(t, (await ask('POST', '/topics/cities/records', value)).json, { offset: 4 })
  const [record] = (await page('/api/topics/cities/records?limit=1&cut=101')).records
  assertMatch(t, record, { value: 'ü'.repeat(50), cut: { value: 2000 } })
  assertMatch(t, (await ask('GET', '/api/topics/cities/partitions/0/records/4')).json, { value, offset: 4 })
  for (const place of ['0/records/5', '1/records/0'])
    t.equal((await ask('GET', `/api/topics/cities/partitions/${place}`)).status, 404, place)
})

t.test('rejects misspelled parameters and ignores unrelated ones', async (t) => {
  for (const [given, meant] of [
    ['serach=x', 'search'],
    ['offset=3', 'from'],
    ['Partition=0', 'partition'],
  ])
    assertMatch(t, await ask('GET', `/topics/cities/records?until=end&${given}`), {
      status: 400,
      json: { message: containing(`Did you mean "${meant}"?`) },
    })
  assertMatch(t, await ask('GET', '/topics/cities/records?until=end&_=17'), {
    status: 200,
    headers: { 'samsa-ignored-parameters': '_' },
  })
})

t.test('accepts requests from an allowed origin', async (t) => {
  const from = (origin: string) => ask('GET', '/api/topics', undefined, { origin })
  const allowed = await from('http://localhost:5173')
  assertMatch(t, allowed, { status: 200, headers: { 'access-control-allow-origin': 'http://localhost:5173' } })
  assertMatch(t, await from('http://localhost:5174'), { status: 403, json: { message: /samsa.http.allowed.origins/ } })
})

t.test('keeps the position of a partition that has no leader at a reconnect', async (t) => {
  await ask('POST', '/api/topics', { name: 'outage', partitions: 1 })
  for (const value of ['seen', 'missed']) await ask('POST', '/topics/outage/records', value)
  const path = '/topics/outage/records?from=beginning'
  const isRecord = ({ event }: Event): boolean => event === 'message'
  const id = (await follow(path, '', isRecord)).at(-1)?.id ?? ''
  let hasLeader = false
  const metadata = Reflect.get(Cluster.prototype, 'metadata')
  t.capture(Cluster.prototype, 'metadata', async function (this: Cluster, ...args: Parameters<Cluster['metadata']>) {
    const result = await metadata.apply(this, args)
    const topics = result.topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((partition) => ({ ...partition, leader: -1 })),
    }))
    return hasLeader ? result : { ...result, topics }
  })
  assertMatch(t, await page(`/api/topics/outage/records?after=${id}`), { newer: id, silent: [{ partition: 0 }] })
  const [unstarted] = await follow(path, '', () => true)
  const events = await follow(path, id, (event) => {
    hasLeader = true
    return isRecord(event)
  })
  t.strictSame([events[0]?.id, events.at(-1)?.data.value], [id, 'missed'])
  const started = await follow(path, unstarted?.id ?? '', (event) => isRecord(event) || event.data.done === true)
  t.equal(started.at(-1)?.data.value, 'seen', 'a partition without a position starts at `from`')
})
