/**
 * Checks that clients start reliably with the defaults of a test cluster. Each start is a new process in a new group:
 * `samsa exec --nodes 3 -- node bin/build/run.js test/compat/clients/starts.bench.ts COUNT [NAME…]`
 */
import { Admin, Producer, text } from '../../../lib/client/index.ts'
import { within } from '../../support/waiting.ts'
import { clients } from './clients.ts'
import { ClientProgram, type Command } from './program.ts'

const [count = '200', ...names] = process.argv.slice(2)
const bootstrapServers = process.env['KAFKA_BROKERS'] ?? ''
const admin = new Admin({ bootstrapServers })
const producer = new Producer({ bootstrapServers, key: text, value: text })

for (const { name, toolchain, args } of clients.filter((client) => names.length === 0 || names.includes(client.name))) {
  const command: Command = [...(await toolchain.install()), ...args]
  let started = 0
  for (let start = 0; start < Number(count); start++) {
    const topic = `${name}-${start}`
    await admin.createTopic(topic, { partitions: 1 })
    await producer.send(topic, { key: 'k', value: 'v' })
    const consumer = await ClientProgram.start(command, 'consume', bootstrapServers, topic)
    await within('the first record', consumer.consumed(['k:v']), 30_000).then(
      () => started++,
      () => console.log(`${topic} received no record.\n${consumer.log}`),
    )
    await consumer.kill()
    await admin.deleteTopic(topic)
  }
  console.log(`${name}: ${started} of ${count} consumers received their record`)
  if (started < Number(count)) process.exitCode = 1
}
await Promise.all([admin.close(), producer.close()])
