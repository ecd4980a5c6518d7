/**
 * The services of the recipes in docs/test/crash-your-application.md. The argument names one, and BUG=1 plants its bug.
 */
import { createServer } from 'node:http'
import { json as readJson } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import pg from 'pg'
import { Consumer, json, Producer } from '../../../../lib/client/index.ts'

interface Order {
  readonly id: number
  readonly account: string
  readonly cents: number
}

const { KAFKA_BROKERS: bootstrapServers = '', DATABASE_URL, WEBHOOK_URL = '', PORT, BUG } = process.env
const hasBug = BUG === '1'
const pool = new pg.Pool({ connectionString: DATABASE_URL, idleTimeoutMillis: 0 }).on('error', () => undefined)
const subscribe = (topic: string) =>
  new Consumer({
    bootstrapServers,
    groupId: 'shop',
    topics: [topic],
    autoOffsetReset: 'earliest',
    autoCommit: false,
    value: json<Order>(),
  })
const ignoreIfBuggy = (error: unknown): void => {
  if (!hasBug) throw error
}

async function consume(topic: string, handle: (order: Order) => Promise<unknown>): Promise<void> {
  const consumer = subscribe(topic)
  for await (const batch of consumer.batches()) {
    for (const { value } of batch.records) await handle(value as Order)
    await consumer.commit(batch)
  }
}

const services: Readonly<Record<string, () => Promise<void>>> = {
  async billing() {
    const consumer = subscribe('orders')
    const producer = new Producer({ bootstrapServers, transactionalId: 'billing', value: json() })
    for await (const batch of consumer.batches()) {
      await producer.transaction(async (transaction) => {
        await Promise.all(batch.records.map(({ value }) => transaction.send('invoices', { value })))
        if (!hasBug) await transaction.sendOffsets(batch, consumer.groupMetadata)
      })
      if (hasBug) await consumer.commit(batch)
    }
  },
  sink: () =>
    consume('orders', ({ id }) =>
      pool.query('insert into invoices values ($1) on conflict do nothing', [id]).catch(ignoreIfBuggy),
    ),
  balances: () =>
    consume('payments', async ({ id, account, cents }) => {
      if (!hasBug) await pool.query('begin')
      const { rowCount } = await pool.query('insert into processed values ($1) on conflict do nothing', [id])
      const add = 'insert into balances values ($1, $2) on conflict (account) do update set cents = balances.cents + $2'
      if (rowCount === 1) await pool.query(add, [account, cents])
      if (!hasBug) await pool.query('commit')
    }),
  notify() {
    let isStopping = false
    process.on('SIGTERM', () => {
      isStopping = true
      setTimeout(() => process.exit(), 1000)
    })
    return consume('orders', async ({ id }) => {
      if (isStopping && hasBug) return
      const [{ ok, status }] = await Promise.all([fetch(`${WEBHOOK_URL}/${id}`, { method: 'POST' }), delay(15)])
      if (!ok && BUG !== 'status') throw new Error(`HTTP ${status}`)
    })
  },
  async shop() {
    createServer((request, response) => {
      void readJson(request)
        .then((order) => pool.query('insert into orders values ($1, false)', [(order as Order).id]))
        .then(() => response.end())
    }).listen(Number(PORT), '127.0.0.1')
    const producer = new Producer({ bootstrapServers, value: json() })
    for (; ; await delay(100)) {
      const { rows } = await pool.query<Order>('select id from orders where not sent')
      const sending = Promise.all(rows.map((value) => producer.send('orders', { value })))
      if (!hasBug) await sending
      await pool.query('update orders set sent = true where id = any($1)', [rows.map(({ id }) => id)])
    }
  },
}

// Connect first, so that request 1 of a crash point is a statement and not the handshake.
await pool.query('select 1')
await services[process.argv[2] ?? '']?.()
