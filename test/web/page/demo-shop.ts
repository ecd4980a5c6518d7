/** A small online shop that gives the screenshots of the web UI realistic topics, schemas, groups and traffic. */
import { setTimeout } from 'node:timers/promises'
import { Consumer, Producer } from '../../../lib/client/index.ts'
import { askAt } from '../http/node-http.ts'

const cities = ['Lisbon', 'Oslo', 'Kyoto', 'Toronto', 'Nairobi', 'Prague']
const items = ['green-tea', 'espresso', 'teapot', 'grinder', 'filter-papers']
const paymentFields = [
  { name: 'orderId', type: 'long' },
  { name: 'amount', type: 'double' },
  { name: 'method', type: { type: 'enum', name: 'Method', symbols: ['CARD', 'INVOICE'] } },
]

function order(id: number) {
  const customer = { id: 1000 + ((id * 37) % 211), city: cities[id % cities.length] }
  const lines = [{ item: items[id % items.length], quantity: 1 + (id % 3) }]
  const value = { id, customer, amount: ((id * 731) % 19_000) / 100 + 4, paid: id % 4 > 0, lines }
  return { key: `customer-${customer.id}`, value: JSON.stringify(value), headers: { source: 'web-shop' } }
}

/** Creates the topics and schemas through the HTTP API at `url`, and produces and consumes until `stop` is called. */
export async function startShop(bootstrapServers: string, url: string) {
  const ask = askAt(url)
  const topics = { orders: 3, payments: 2, 'page-views': 3, shipments: 2, invoices: 1 }
  for (const [name, partitions] of Object.entries(topics)) await ask('POST', '/api/topics', { name, partitions })
  await ask('POST', '/api/topics', { name: 'customers', partitions: 1, configs: { 'cleanup.policy': 'compact' } })
  for (const fields of [paymentFields, [...paymentFields, { name: 'currency', type: 'string', default: 'EUR' }]]) {
    const schema = JSON.stringify({ type: 'record', name: 'Payment', namespace: 'shop', fields })
    await ask('POST', '/subjects/payments-value/versions', { schema })
  }
  const shipment = 'syntax = "proto3";\nmessage Shipment {\n  int64 order_id = 1;\n  string carrier = 2;\n}\n'
  await ask('POST', '/subjects/shipments-value/versions', { schemaType: 'PROTOBUF', schema: shipment })
  for (let orderId = 1; orderId <= 30; orderId++) {
    const payment = { orderId, amount: orderId * 3.25, method: 'CARD', currency: 'EUR' }
    await ask('POST', `/topics/payments/records?subject=payments-value&key=order-${orderId}`, payment)
  }
  const stopped = new AbortController()
  const { signal } = stopped
  const produce = async (): Promise<void> => {
    await using producer = new Producer({ bootstrapServers })
    for (let step = 0, id = 1; !signal.aborted; step++) {
      const orders = Array.from({ length: 9 + Math.round(4 * Math.sin(step / 25)) }, () => order(id++))
      const views = orders.flatMap(({ key }) => items.slice(2).map((item) => ({ key, value: `GET /shop/${item}` })))
      await Promise.all([producer.send('orders', orders), producer.send('page-views', views), setTimeout(200)])
    }
  }
  /** Consumes a topic. The handler hangs after `limit` records. */
  const consume = async (groupId: string, topic: string, limit = Infinity): Promise<void> => {
    const options = { bootstrapServers, groupId, clientId: `${groupId}-1`, topics: [topic], signal }
    await using consumer = new Consumer({ ...options, autoOffsetReset: 'earliest', autoCommitIntervalMs: 1000 })
    let handled = 0
    for await (const _ of consumer) if (++handled >= limit) await setTimeout(3_600_000, undefined, { signal })
  }
  const running = Promise.allSettled([
    produce(),
    consume('billing', 'orders'),
    consume('analytics', 'page-views'),
    consume('recommendations', 'page-views', 300),
  ])
  await ask('POST', '/api/groups/nightly-export/reset', { to: { kind: 'earliest' }, topic: 'payments', execute: true })
  return {
    async stop(): Promise<void> {
      stopped.abort()
      await running
    },
  }
}
