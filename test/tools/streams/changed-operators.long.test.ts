/** Tests what happens to state when its operator changes, and `samsa stream state`, which prints it. */
import { join } from 'node:path'
import t from 'tap'
import { json, text } from '../../../lib/client/api/codecs.ts'
import { Producer } from '../../../lib/client/api/producer.ts'
import { program, type Program } from '../../../lib/tools/streams/program.ts'
import { formatNotes, parseNotes } from '../../../lib/tools/streams/worker/task-notes.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { runCommand } from '../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'

t.test('committed offset metadata is backward and forward compatible with earlier releases', (t) => {
  assertMatch(t, parseNotes('3 4 5 kx3 +'), { late: 3, failed: 4, partitions: 5, metadata: 'kx3 +', unmatched: 0 })
  const notes = { late: 1, failed: 2, partitions: 3, unmatched: 4, metadata: 'mjt1zk00 mjt1zk01' }
  const state = { at: 1, shapes: { a: { by: 'every' } } }
  const written = formatNotes(notes, JSON.stringify(state))
  t.strictSame(parseNotes(written), { ...notes, state })
  const times = written.split(' ').slice(3)
  const lowest = Math.min(...times.map((word) => parseInt(word, 36)))
  t.equal(lowest.toString(36), 'mjt1zk00', 'earlier versions do not read the new fields as an earlier time')
  t.ok(
    formatNotes({ ...notes, metadata: '+ '.repeat(1900) }, 'x'.repeat(300)).length < 4096,
    "the metadata fits within the broker's limit",
  )
  t.end()
})

t.test('a changed topology keeps compatible state, starts new stores empty, and rejects other state', async (t) => {
  await using cluster = await createCluster({ topics: { orders: {}, payments: {}, customers: {} } })
  const client = { bootstrapServers: cluster.bootstrap }
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  await using producer = new Producer({ ...client, key: text, value: json<number>() })
  // Use recent timestamps, so that retention does not delete the records.
  const hour = Math.floor(Date.now() / 3_600_000) * 3_600_000
  const after = (minutes: number): string => new Date(hour + minutes * 60_000).toISOString()
  const send = (topic: string, value: number, key = 'a'): Promise<unknown> =>
    producer.send(topic, [{ key, value, timestamp: hour }])
  await send('customers', 7)
  for (const key of ['a', 'a', 'b']) await send('orders', 5, key)

  const build = (change: (shop: Program) => void): Program => {
    const shop = program('shop', { idleAfter: false })
    change(shop)
    return shop
  }
  const messages: string[] = []
  const start = async (topology: Program, during: () => Promise<unknown>): Promise<void> => {
    const ended = new AbortController()
    messages.length = 0
    const running = topology.run({
      ...client,
      stateDir: join(folder, 'state'),
      signal: ended.signal,
      onMessage: (message) => message.includes('had no match') || messages.push(message),
    })
    await Promise.race([running, during()])
    ended.abort()
    await running
  }
  const show = (...words: readonly string[]) =>
    runCommand(['stream', 'state', ...words, '--bootstrap', cluster.bootstrap])
  const rowsOf = async (key: string): Promise<unknown> => {
    const { stdout } = await show('shop', key, '--json')
    return stdout === '' ? undefined : (JSON.parse(stdout) as { readonly rows: unknown }).rows
  }
  const hasRows = (expected: readonly unknown[]): Promise<unknown> =>
    until('the state is committed', async () => JSON.stringify(await rowsOf('a')) === JSON.stringify(expected)).catch(
      async () => t.strictSame(await rowsOf('a'), expected),
    )

  const hourStart = after(0)
  const first = build((shop) => {
    const orders = shop.stream('orders', json<number>())
    orders.count('orders-count').every('1h')
    orders.window({ every: '1m' }).count('minutes')
    orders.window({ gap: '5m' }).count('visits')
    orders.join(shop.stream('payments', json<number>()), '10m', (order) => order, 'paid')
    orders.join(shop.table('customers', json<number>()), (order) => order)
  })
  const counts = [
    { state: 'customers', key: 'a', value: '7' },
    { state: 'minutes', key: 'a', window: { start: hourStart, end: after(1) }, value: '2' },
    { state: 'orders-count', key: 'a', value: '2' },
    { state: 'orders-count-every', key: 'a', time: after(60), value: '' },
    { state: 'paid', key: 'a', time: hourStart, value: '5' },
    { state: 'paid', key: 'a', time: hourStart, value: '5' },
    { state: 'visits', key: 'a', window: { start: hourStart, end: after(5) }, value: '2' },
  ]
  await start(first, () => hasRows(counts))
  t.strictSame(await rowsOf('a'), counts, 'the state can be read after the program has stopped')
  assertMatch(t, (await show('shop')).stdout, /^STATE +KEY +TIME +VALUE\n[^]*^orders-count +b +- +1$/m)
  assertMatch(t, await show('nothing'), { code: 5, stderr: /application "nothing" has no state/ })
  t.equal(messages.length, 1, 'the first run reports no state changes')

  const changed = build((shop) => {
    const orders = shop.stream('orders', json<number>())
    orders.aggregate(
      () => 0,
      (sum) => sum + 10,
      'orders-count',
    )
    orders.count('new')
  })
  await send('orders', 5)
  await start(changed, () =>
    hasRows([
      { state: 'new', key: 'a', value: '1' },
      { state: 'orders-count', key: 'a', value: '12' },
    ]),
  )
  assertMatch(t, messages, [
    'State "orders-count" is kept: aggregate continues from the values that count stored.',
    'State "new" is new. It starts empty and includes only records processed from now on.',
    'No longer used: "orders-count-every", "minutes", "visits", "paid". The state is kept, and is reused if an operator with the same name is added again.',
    /^Running 1 of 1/,
  ])

  const incompatible = build((shop) => shop.stream('orders', json<number>()).window({ every: '1h' }).count('new'))
  await assertRejects(
    t,
    start(incompatible, () => new Promise(() => undefined)),
    { message: /State "new" was created by count and is incompatible with count in windows of 1 h 0 min/ },
  )
})

t.test('warns if the state shapes are too large for the offset metadata', async (t) => {
  await using cluster = await createCluster({ topics: { orders: {} } })
  const stateDir = await temporaryFolder()
  t.teardown(() => removeFolder(stateDir))
  const shop = program('large')
  const orders = shop.stream('orders', json<number>())
  for (let index = 0; index < 40; index++) orders.count(`count-${index}`.padEnd(90, 'x'))
  const ended = new AbortController()
  const messages: string[] = []
  const onMessage = (message: string): void => {
    messages.push(message)
    ended.abort()
  }
  await shop.run({ bootstrapServers: cluster.bootstrap, stateDir, signal: ended.signal, onMessage })
  assertMatch(t, messages[0], /^The list of state stores is too long/)
})
