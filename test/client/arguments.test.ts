/** A wrong argument from a JavaScript caller gets an error that names the argument and the fix. */
import t from 'tap'
import { Admin, Consumer, json, Producer } from '../../lib/client/index.ts'
import { createCluster } from '../../lib/tools/testing/index.ts'
import { assertRejects } from '../support/assertions.ts'

const cluster = await createCluster({ topics: { orders: { partitions: 1 } } })
const bootstrapServers = cluster.bootstrap
const producer = new Producer({ bootstrapServers })
const consumer = new Consumer({ bootstrapServers, groupId: 'g', autoCommit: false })
const admin = new Admin({ bootstrapServers })
t.teardown(async () => {
  await Promise.all([producer.close(), consumer.close(), admin.close()])
  await cluster.stop()
})

type Cases = readonly (readonly [call: () => unknown, message: string])[]

/** Hides a value from the type checker. */
const untyped = (value: unknown): never => value as never

function check(title: string, cases: Cases): void {
  t.test(title, async (t) => {
    for (const [call, message] of cases)
      await assertRejects(t, Promise.resolve().then(call), { name: 'TypeError', message }, message)
  })
}

const send = (record: unknown) => () => producer.send('orders', untyped(record))
const create = (options: object) => () => new Consumer(untyped({ bootstrapServers, ...options }))
const place = { topic: 'orders', partition: 0 }
const inBrackets = 'Put a single element in square brackets.'

check('records', [
  [
    send({ value: 'x', headers: { traceparent: undefined } }),
    'header "traceparent": the value is undefined. Omit the header, or pass null.',
  ],
  [
    send({ value: 'x', headers: [{ key: 'a', value: 'b' }] }),
    'headers: each element of a list must be a [name, value] pair whose name is a string.',
  ],
  [
    send({ value: 'x', timestamp: '1769860800000' }),
    'timestamp: expected an integer number of milliseconds, not the string "1769860800000". Convert it with Number().',
  ],
  [
    send({ value: 'x', timestamp: new Date(0) }),
    'timestamp: expected an integer number of milliseconds, not a Date. Convert it with getTime().',
  ],
  [send({ value: 'x', partition: -1 }), 'partition: expected an integer of at least 0, not -1.'],
  [
    send({ key: 7, value: 'x' }),
    'key: expected bytes or text, got a value of type number. To send other types, use a codec such as json().',
  ],
  [send({ key: 'k' }), 'value: the record has no value. For a tombstone, pass value: null.'],
  [send(['text']), 'record: expected an object such as { key, value }. Pass a plain value as { value }.'],
  [
    async () => {
      await using wrong = new Producer({ bootstrapServers, value: untyped({ encode: JSON.stringify }) })
      await wrong.send('orders', { value: 'x' })
    },
    'value: the codec\'s "encode" method must return a Buffer or a Uint8Array, and cannot be asynchronous.',
  ],
])

check('calls in the style of other clients', [
  [
    () => producer.send(untyped({ topic: 'orders', messages: [] }), untyped(undefined)),
    'topic: expected a string, not an object. Call send(topic, record) or send(topic, records).',
  ],
  [send({ messages: [] }), 'record: "messages" is not a field of a record. Call send(topic, records).'],
  [
    () => producer.transaction(untyped(undefined)),
    'work: expected a function, not undefined. To commit and abort explicitly, call beginTransaction().',
  ],
  [
    () => consumer.forEach(untyped({ eachMessage: null })),
    'work: expected a function, not an object. Call forEach((record) => …).',
  ],
  [
    () => consumer.seek(untyped({ ...place, offset: '5' })),
    'position: pass the offset as a number in "nextOffset", not in "offset".',
  ],
  [
    () => consumer.assign(untyped([{ ...place, offset: 5 }])),
    'partitions[0]: pass the offset as a number in "nextOffset", not in "offset".',
  ],
  [
    () => consumer.pause(untyped([{ topic: 'orders' }])),
    'partitions[0]: "partition" is missing. Pass one { topic, partition } for each partition.',
  ],
  [
    () => consumer.commit(untyped([{ ...place, offset: '5' }])),
    'upTo.offset: expected the offset of a processed record, not the string "5". To commit the offset of the next record, pass it as a number in "nextOffset".',
  ],
  [
    () => admin.createTopic(untyped({ topics: [] })),
    'name: expected a string, not an object. Call createTopic(name, { partitions, replicationFactor, configs }).',
  ],
  [
    () => admin.deleteTopic(untyped(['orders'])),
    'name: expected a string, not an array. Call deleteTopic(name) for each topic.',
  ],
])

check('a single value in place of a list', [
  [create({ topics: 'orders' }), `topics: expected an array, not the string "orders". ${inBrackets}`],
  [
    create({ topics: [/orders/] }),
    'topics[0]: expected a string, not an object. Pass one regular expression without square brackets.',
  ],
  [() => consumer.resume(untyped(place)), `partitions: expected an array, not an object. ${inBrackets}`],
  [
    () => admin.listOffsets(untyped('orders'), 'latest'),
    `partitions: expected an array, not the string "orders". ${inBrackets}`,
  ],
  [() => admin.reassignPartition(place, untyped(1)), `replicas: expected an array, not 1. ${inBrackets}`],
])

const token = (): string => 'secret'

check('options', [
  [
    () => new Admin(untyped(undefined)),
    "options: expected an object such as { bootstrapServers: 'localhost:9092' }, not undefined.",
  ],
  [create({ sessionTimeoutMs: Number(undefined) }), 'sessionTimeoutMs: expected a valid value, not NaN.'],
  [
    create({ connectionsMaxIdleMs: -1 }),
    'connectionsMaxIdleMs: expected at least 1000, not -1. Infinity disables the limit.',
  ],
  [
    create({ signal: new AbortController() }),
    'signal: expected an AbortSignal, not an object. Pass the "signal" property of an AbortController.',
  ],
  [
    create({ value: json }),
    'value: expected a codec, not a function. Import text, bytes or json from "samsa", and pass text, bytes or json().',
  ],
  [create({ ssl: 'false' }), 'ssl: expected true, false or an object, not the string "false".'],
  [
    create({ ssl: { ca: 'ca.pem' } }),
    'ssl.ca: expected the contents of a PEM file. Read a file with readFileSync(path).',
  ],
  [
    create({ sasl: { mechanism: 'plain', username: 'a', password: 'b' } }),
    'sasl.mechanism: expected PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, not the string "plain". Write "PLAIN".',
  ],
  [create({ sasl: { mechanism: 'PLAIN', username: 'a' } }), 'sasl.password: expected a string, not undefined.'],
  [
    create({ sasl: { mechanism: 'OAUTHBEARER', token: 'secret' } }),
    'sasl.token: expected a function that returns the token as a string, such as () => token.',
  ],
  [
    create({ sasl: { mechanism: 'OAUTHBEARER', token, extensions: { auth: 'a' } } }),
    'sasl.extensions: "auth" is not a valid name. Use only letters, and not the name "auth".',
  ],
  [
    create({ sasl: { mechanism: 'OAUTHBEARER', token, extensions: { pool: 'a\x01b' } } }),
    'sasl.extensions.pool: expected a non-empty string of printable ASCII characters.',
  ],
])
