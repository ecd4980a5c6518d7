/** Tests that error messages include the names, sizes and remedies that the protocol omits. */
import t from 'tap'
import { warningsFor } from '../../lib/client/api/warnings.ts'
import { Admin, Consumer, Producer } from '../../lib/client/index.ts'
import { createCluster } from '../../lib/tools/testing/index.ts'
import { assertMatch, assertRejects } from '../support/assertions.ts'
import { VirtualClock } from '../support/clock.ts'

t.test('error messages include the topic, partition or group', async (t) => {
  const cluster = await createCluster({
    topics: { small: { config: { 'max.message.bytes': '1000' } } },
    set: { 'auto.create.topics.enable': 'false' },
  })
  t.teardown(() => cluster.stop())
  const { bootstrap: bootstrapServers } = cluster
  const producer = new Producer({ bootstrapServers })
  const creator = new Producer({ bootstrapServers, allowAutoTopicCreation: true, deliveryTimeoutMs: 1000 })
  const admin = new Admin({ bootstrapServers })
  t.teardown(() => Promise.all([producer.close(), creator.close(), admin.close()]))
  const value = 'x'
  const untyped = (record: object) => producer.send('small', record as { value: string })
  const offset = { topic: 'small', partition: 3 }
  const cases: readonly (readonly [() => Promise<unknown>, string])[] = [
    [() => producer.send('nix', { value }), 'Topic "nix" does not exist: create it, or set allowAutoTopicCreation.'],
    [
      () => creator.send('nix', { value }),
      'Topic "nix" does not exist: create it, because automatic topic creation is disabled on the brokers.',
    ],
    [() => producer.send('small', { value, partition: 7 }), 'Topic "small" has no partition 7.'],
    [() => untyped({ value: 42 }), 'value: expected bytes or text, got a value of type number.'],
    [() => untyped({ value, headers: { a: 3 } }), 'header "a": expected text, got a value of type number.'],
    [() => admin.createTopic('small'), 'Topic "small" already exists.'],
    [() => admin.createTopic('a b'), '"a b" is not a valid topic name'],
    [() => admin.describeTopic('nix'), 'Topic "nix" does not exist.'],
    [() => admin.deleteTopic('nix'), 'Topic "nix" does not exist.'],
    [() => admin.describeConfigs({ type: 'topic', name: 'nix' }), 'Topic "nix" does not exist.'],
    [() => admin.listOffsets([offset], 'latest'), 'Topic "small" does not exist, or has no partition 3.'],
    [() => admin.deleteGroup('nix'), 'Group "nix" does not exist.'],
  ]
  for (const [call, expected] of cases)
    t.ok((await call().then(String, ({ message }: Error) => message)).startsWith(expected), expected)
  await assertRejects(t, producer.send('small', { value: value.repeat(5000) }), {
    code: 'MESSAGE_TOO_LARGE',
    message: /^A batch of 50\d\d bytes exceeds max.message.bytes of topic "small".$/,
  })

  const consumer = new Consumer({ bootstrapServers, topics: ['small'] })
  const first = consumer[Symbol.asyncIterator]().next()
  await assertRejects(t, consumer[Symbol.asyncIterator]().next(), /Use a separate consumer for each loop/)
  await consumer.close()
  assertMatch(t, await first, { done: true }, 'the first loop is unaffected')
})

t.test('without an onRetry callback, a persistent error emits one process warning', async (t) => {
  const clock = new VirtualClock()
  const warnings: string[] = []
  const listen = ({ message }: Error): void => void warnings.push(message)
  process.on('warning', listen)
  t.teardown(() => process.off('warning', listen))
  const report = warningsFor(clock)
  const retry = async (message: string, seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      report(new Error(message))
      await new Promise<void>((resolve) => void clock.after(1000, resolve))
    }
  }
  await retry('A new leader.', 3)
  await new Promise<void>((resolve) => void clock.after(60_000, resolve))
  await retry('No broker.', 30)
  await new Promise<void>((resolve) => void clock.after(60_000, resolve))
  await retry('No broker again.', 6)
  t.strictSame(warnings, ['No broker. Retrying.', 'No broker again. Retrying.'])
})
