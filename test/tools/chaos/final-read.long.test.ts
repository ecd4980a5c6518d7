/** Tests that the final read of a run waits for records that only their leader has acknowledged. */
import t from 'tap'
import { describeQuorum } from '../../../lib/client/admin/quorum.ts'
import { createTopics } from '../../../lib/client/admin/topics.ts'
import { BatchingProducer } from '../../../lib/client/producer/producer.ts'
import { connectTcp } from '../../../lib/client/tcp.ts'
import { systemClock, systemRandom } from '../../../lib/common/system-deps.ts'
import { chaosClient } from '../../../lib/tools/chaos/clients.ts'
import { readAll, settleHighWatermarks } from '../../../lib/tools/chaos/final-read.ts'
import { defaultPace } from '../../../lib/tools/chaos/pace.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertRejects } from '../../support/assertions.ts'
import { patientDetectors } from '../../support/failure-detectors.ts'

t.test('the high watermark settles only when the followers have the records of their leader', async (t) => {
  const set = { ...patientDetectors, 'samsa.slow.broker.handling.enable': false }
  const cluster = await createCluster({ nodes: 3, set })
  t.teardown(() => cluster.stop())
  const brokers = cluster.bootstrap
    .split(',')
    .map((address) => ({ host: '127.0.0.1', port: Number(address.split(':')[1]) }))
  function newClient() {
    const deps = { clock: systemClock, random: systemRandom, connect: connectTcp }
    const client = chaosClient(brokers, deps, { connectTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
    t.teardown(() => client.close())
    return client
  }
  const recorder = { read() {}, trouble: (_, error) => t.error(error) }
  const context = {
    topic: 'run',
    partitions: 1,
    recoveryMs: 60_000,
    pace: defaultPace,
    clock: systemClock,
    recorder,
    newClient,
  }
  const client = newClient()
  await createTopics(client, [{ name: 'run', partitions: 1, replicationFactor: 3, configs: {} }], 60_000)
  await settleHighWatermarks(context)
  const [{ leader }] = (await client.topic('run')).partitions
  const { leaderId } = await describeQuorum(client, 60_000)
  // The leader must keep its controller.
  await cluster.chaos('isolate', String([1, 2, 3].find((id) => id !== leader && id !== leaderId)))
  await new BatchingProducer(client, { acks: 1 }).send('run', { partition: 0, key: null, value: Buffer.from('a') })

  await assertRejects(t, settleHighWatermarks({ ...context, recoveryMs: 300 }), {
    message: 'partition 0 ends at 1, but its high watermark is 0',
  })
  t.strictSame(await readAll(context), [[0, 0]])
  await cluster.chaos('heal', 'all')
  await settleHighWatermarks(context)
  t.strictSame(await readAll(context), [[0, 1]])
})
