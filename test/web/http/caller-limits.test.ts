/** The limits of a node see the HTTP client, and a body costs little until its sender is known to be permitted. */
import { once } from 'node:events'
import { request } from 'node:http'
import t from 'tap'
import { assertMatch, containing } from '../../support/assertions.ts'
import { byPassword, securedCluster } from './secured-cluster.ts'

const { nodes, lines, at } = await securedCluster(t, {
  protocols: ['SASL_PLAINTEXT'],
  'samsa.memory.bytes': String(256 << 20),
  'max.connections.per.ip': '20',
  'max.connections.per.ip.overrides': '127.0.1.99:0',
})
const [admin, guest] = ['admin', 'guest'].map((user) => at(2, byPassword(user)))
await admin('POST', '/api/topics', { name: 'orders', partitions: 1, replicationFactor: 1 })
const read = { principal: 'User:guest', host: '*', operation: 'read', permission: 'allow' }
const granted = await admin('POST', '/api/acls', {
  ...read,
  resourceType: 'topic',
  resourceName: 'orders',
  patternType: 'literal',
})
t.equal(granted.status < 300, true, granted.text)

/** Announces a body, sends only its start, and resolves with the status. */
async function statusOfUnfinished(user: string, path: string, bytes: number): Promise<number> {
  const headers = { ...byPassword(user).headers, 'content-length': bytes }
  const sent = request(nodes[2].url + path, { method: 'POST', headers, agent: false }).on('error', () => undefined)
  sent.write(' '.repeat(20_000))
  const [response] = await once(sent, 'response')
  sent.destroy()
  return response.statusCode
}

const copies = <T>(length: number, item: T): T[] => Array.from({ length }, () => item)

t.test('responds before the body is complete if it is too large, or if its sender is denied', async (t) => {
  for (const [path, maxMebibytes] of Object.entries({
    '/topics/orders': 16,
    '/topics/orders/partitions/0': 16,
    '/topics/orders/records': 16,
    '/api/topics/orders/records': 16,
    '/api/rebalance': 16,
    '/subjects/orders-value/versions': 4,
    '/api/schemas/orders-value/preview': 4,
    '/api/topics': 1,
    '/consumers/billing': 1,
  })) {
    const tooLarge = path.startsWith('/subjects') ? 422 : 413
    t.equal(await statusOfUnfinished('admin', path, (maxMebibytes << 20) + 1), tooLarge, path)
    if (maxMebibytes === 16) t.equal(await statusOfUnfinished('guest', path, maxMebibytes << 20), 403, path)
  }
  const denials = lines.filter(({ name, api }) => name === 'audit' && api === 'Produce')
  assertMatch(t, denials[0], { principal: 'User:guest', result: 'denied' })
})

t.test('counts records, headers and values, and stores nothing of a rejected body', async (t) => {
  const header = { key: 'k', value: null }
  for (const [path, body, limit] of [
    ['/topics/orders', { records: copies(100_001, {}) }, '100000 records and headers'],
    ['/topics/orders', { records: [{ headers: copies(100_000, header) }] }, '100000 records and headers'],
    ['/api/topics/orders/records', { headers: copies(40_000, header) }, '100000 JSON values'],
    ['/api/topics', copies(10_000, 1), '10000 JSON values'],
  ] as const)
    assertMatch(t, await admin('POST', path, body), { status: 413, text: containing(limit) }, path)
  const nested = `{"records":[{"headers":${'['.repeat(100_000)}${']'.repeat(100_000)}}]}`
  t.equal((await admin('POST', '/topics/orders', nested)).status, 422)

  const { json } = await admin('POST', '/topics/orders', { records: copies(9000, { value: 1 }) })
  t.equal(json.offsets.map(({ offset }) => offset).join(), [...copies(9000, 0).keys()].join(), 'the order is kept')
})

t.test('a consumer can commit an entry for every record that it has received', async (t) => {
  const path = '/consumers/billing/instances/one/offsets'
  await admin('POST', '/consumers/billing', { name: 'one' })
  const offsets = copies(30_000, 0).map((partition, offset) => ({
    topic: 'orders',
    partition,
    offset,
    value: 'x'.repeat(100),
  }))
  t.equal((await admin('POST', path, { offsets })).status, 200)
  const committed = await admin('GET', '/api/groups/billing')
  assertMatch(t, committed.text, containing(':30000,'))
  const spread = offsets.map((entry) => ({ ...entry, partition: entry.offset }))
  assertMatch(t, await admin('POST', path, { offsets: spread }), { status: 413, text: containing('25000 partitions') })
  const names = Object.fromEntries(offsets.map(({ offset }) => [`name${offset}`, {}]))
  assertMatch(t, await admin('POST', path, names), {
    status: 413,
    text: containing('25000 different or numeric JSON names'),
  })
  t.equal((await admin('POST', path, { other: offsets.map(() => ({ 34: 0 })) })).status, 413)
  t.equal((await admin('POST', path.replace('one', 'none'), names)).status, 404, 'the consumer is checked first')
})

t.test('a denied record has status 403, and names the missing permission', async (t) => {
  const error = containing('samsa acl allow USER to write orders')
  assertMatch(t, await guest('POST', '/topics/orders', { records: [{ value: 1 }] }), {
    status: 403,
    json: { offsets: [{ offset: null, error_code: 40301, error }] },
  })
  assertMatch(t, await guest('POST', '/topics/orders/records', '1'), { status: 403, json: { message: error } })
})

const skip = process.platform !== 'linux' && 'only Linux has further loopback addresses'
t.test("connection limits count each client's own address", { skip }, async (t) => {
  const from = (host: number) => at(2, { ...byPassword('guest'), localAddress: `127.0.1.${host}` })('GET', '/brokers')
  for (let host = 1; host <= 25; host++) t.equal((await from(host)).status, 200)
  t.equal((await from(99)).status, 500)
  assertMatch(
    t,
    lines.find(({ msg }) => msg.includes('max.connections.per.ip')),
    { remote: '127.0.1.99' },
  )
})
