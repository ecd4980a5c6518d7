/** Tests `samsa chaos app` with real applications that do more than copy each record to one topic. */
import { readFile, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import t from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { removeFolder, samsa, temporaryFolder } from '../../../support/node-process.ts'

t.jobs = 5
const folder = await temporaryFolder()
t.teardown(() => removeFolder(folder))

// A run that must find a bug ends with its proof, so its limit is long. Other runs need only their first fault.
const preamble = `
const fs = require('node:fs')
const { Consumer, json, Producer } = require(${JSON.stringify(createRequire(import.meta.url).resolve('samsa'))})
const bootstrapServers = process.env.KAFKA_BROKERS
const consume = (groupId, topic, autoOffsetReset = 'earliest') =>
  new Consumer({ bootstrapServers, groupId, topics: [topic], autoOffsetReset, autoCommit: false, value: json() })
const copy = async (outputsOf) => {
  const consumer = consume('billing', 'orders')
  const producer = new Producer({ bootstrapServers, transactionalId: 'billing', value: json() })
  for await (const batch of consumer.batches())
    await producer.transaction(async (transaction) => {
      const outputs = batch.records.flatMap(({ value }) => outputsOf(value))
      await Promise.all(outputs.map(([topic, value]) => transaction.send(topic, { value })))
      await transaction.sendOffsets(batch, consumer.groupMetadata)
    })
}
`

/** Runs the command on a program, which gets `copy`, an exactly-once processor, and `consume`. */
async function check(name: string, program: string, options: readonly string[]) {
  const file = join(folder, `${name}.cjs`)
  await writeFile(file, `${preamble}\nconst main = async () => {${program}}\nmain()`)
  const words = 'chaos app --in orders --nodes 1 --partitions 2 --seconds 8 --rate 20 --start 90 --seed 1'
  const faults = options.includes('--only') ? [] : ['--faults', 'app-kill']
  const env = { SAMSA_DIR: join(folder, name), TMPDIR: folder, NO_COLOR: '1' }
  return samsa([...words.split(' '), ...faults, ...options, '--', process.execPath, file], { env })
}

t.test('an application that filters, writes to two topics and generates its own ids passes', async (t) => {
  const sample = join(folder, 'orders.json')
  await writeFile(
    sample,
    '[{"id": "6f1c2a3e-9b1d-4c55-8a10-0d2f7e5b9c01", "paid": true}, {"id": "A-1", "paid": false}]',
  )
  const program = `await copy(({ id, paid }) =>
    paid ? [['invoices', { id: Math.random(), data: { order: id } }], ['emails', { text: 'Order ' + id + ' is paid.' }]] : [])`
  assertMatch(t, await check('filter', program, ['--out', 'invoices,emails', '--sample', sample]), {
    code: 0,
    stdout: / [1-9]\d* faults? in 8 s[^]*GREEN/,
    stderr: /sample record 1 is 1 record in invoices and 1 record in emails\.\n.*sample record 2 is nothing\./,
  })
})

t.test('an application that keeps its results and offsets in a file passes, and its pause is measured', async (t) => {
  const [ledger, customers, marker] = ['ledger', 'customers.csv', 'was-reset'].map((name) => join(folder, name))
  await writeFile(ledger, '')
  await writeFile(customers, 'customer,tier\nc1,gold\n')
  const program = `
    const lookup = await consume('lookup-' + process.pid, 'customers').batches()[Symbol.asyncIterator]().next()
    const { tier } = lookup.value.records[0].value
    const done = new Set(fs.readFileSync(${JSON.stringify(ledger)}, 'utf8').split('\\n').map((line) => line.split(' ')[0]))
    for await (const { partition, offset, value } of consume('ledger', 'orders'))
      if (!done.has(partition + '@' + offset))
        fs.appendFileSync(${JSON.stringify(ledger)}, partition + '@' + offset + ' ' + value.id + ' ' + tier + '\\n')`
  const options = [
    '--result',
    `cat ${ledger}`,
    '--lookup',
    `customers=${customers}`,
    '--reset',
    `echo once >>${marker}`,
  ]
  assertMatch(t, await check('ledger-app', program, options), {
    code: 0,
    stdout: /^orders ([\d,]+) → results \1 .*longest pause about [1-9][^]*GREEN/,
  })
  t.equal(await readFile(marker, 'utf8'), 'once\n')
})

t.test('an application that commits its records before it flushes a batch fails', async (t) => {
  const program = `
    const [consumer, producer, buffer] = [consume('batches', 'orders'), new Producer({ bootstrapServers, value: json() }), []]
    setInterval(() => buffer.splice(0).forEach((value) => producer.send('invoices', { value })), 2000)
    for await (const batch of consumer.batches()) {
      buffer.push(...batch.records.map(({ value }) => value))
      await consumer.commit(batch)
    }`
  assertMatch(
    t,
    await check('batches', program, ['--out', 'invoices', '--expect', 'at-least-once', '--seconds', '600']),
    {
      code: 1,
      stdout: /RED {2}Missing output[^]*batches\.cjs was killed[^]*Commit an offset/,
    },
  )
})

for (const [reaction, onError, code, stdout] of [
  ['ignores', 'undefined', 1, /RED {2}Missing output[^]*before-produce:reject[^]*A send failed/],
  ['exits', 'process.exit(1)', 0, /the application exited, .*\n +Tested: acks=all, 1 replica, min.insync.replicas=1/],
  ['stops', 'new Promise(() => setInterval(() => {}, 1000))', 0, /the application stopped sending/],
  ['reroutes', "deadLetters.send('failed', { value })", 0, /the application wrote records to another topic/],
])
  t.test(`after a permanent send error, recognizes an application that ${reaction}`, async (t) => {
    const program = `
      const [producer, deadLetters] = [1, 2].map(() => new Producer({ bootstrapServers, value: json() }))
      const consumer = consume('relay', 'orders')
      for await (const batch of consumer.batches()) {
        await Promise.all(batch.records.map(({ value }) => producer.send('invoices', { value }).catch(() => ${onError})))
        await consumer.commit(batch)
      }`
    const options = '--out invoices,failed --expect at-least-once --only before-produce:reject --seconds 1'
    assertMatch(t, await check(reaction, program, options.split(' ')), { code, stdout })
  })

t.test('a consumer that starts at the end has lost records, and is not reported as stuck', async (t) => {
  const program = `
    const [consumer, producer] = [consume('latest', 'orders', 'latest'), new Producer({ bootstrapServers, value: json() })]
    for await (const batch of consumer.batches()) {
      await Promise.all(batch.records.map(({ value }) => producer.send('invoices', { value })))
      await consumer.commit(batch)
    }`
  const options = '--out invoices --expect at-least-once --partitions 24 --rate 10 --seconds 600'.split(' ')
  const { stdout } = await check('latest', program, options)
  // Depending on the timing, the records whose cause is not proven form a second finding of the same kind.
  const findings = stdout
    .replace(/^RED +Missing output.*\n +The cause above could also explain/m, '')
    .match(/^RED +\S+ \S+|auto\.offset\.reset/gm)
  t.strictSame(findings, ['RED  Missing output', 'auto.offset.reset'], 'the findings', { stdout })
})

t.test(
  'if the output contains an input field other than the id, the usage error suggests matching on that field',
  async (t) => {
    const sample = join(folder, 'numbers.jsonl')
    await writeFile(sample, '{"id": 1, "item": "tea", "orderNumber": "A-1"}\n')
    const program = `await copy(({ item, orderNumber }) => [['invoices', { id: 'INV-7', item, order: orderNumber }]])`
    assertMatch(t, await check('own-id', program, ['--out', 'invoices', '--sample', sample, '--recovery', '10']), {
      code: 2,
      stdout: '',
      stderr: /cannot relate the output in invoices to the input[^]*"INV-7"[^]*Use --match orderNumber\./,
    })
  },
)

t.test('if the application writes no output, the usage error shows the records that were sent', async (t) => {
  assertMatch(t, await check('nothing', 'await copy(() => [])', ['--out', 'invoices', '--recovery', '10']), {
    code: 2,
    stdout: '',
    stderr: /wrote no output to invoices for \d+ records[^]*An input record: \{"item":"coffee"[^]*--sample FILE/,
  })
})
