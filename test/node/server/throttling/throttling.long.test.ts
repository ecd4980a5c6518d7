/**
 * Quotas on a real node: throttle times in responses, and connections that are throttled even if the client ignores
 * them.
 */
import t from 'tap'
import { errorCode } from '../../../../lib/common/errors.ts'
import { buildBatch } from '../../../../lib/protocol/records/batch-builder.ts'
import { alterClientQuotas } from '../../../../lib/protocol/schemas/49-alter-client-quotas.ts'
import { apiVersions } from '../../../../lib/protocol/schemas/18-api-versions.ts'
import { createTopics } from '../../../../lib/protocol/schemas/19-create-topics.ts'
import { fetch } from '../../../../lib/protocol/schemas/01-fetch.ts'
import { produce } from '../../../../lib/protocol/schemas/00-produce.ts'
import { describeClientQuotas } from '../../../../lib/protocol/schemas/48-describe-client-quotas.ts'
import { startNodeProcess } from '../../../support/node-process.ts'
import { createPatientCluster } from '../../../support/patient-cluster.ts'
import { createTopic, writeBatches } from '../../../support/topics.ts'
import { until } from '../../../support/waiting.ts'
import { Wire } from '../../../support/wire.ts'

t.test('a node enforces every type of quota', async (t) => {
  // A client may use one second's worth of its quota in a burst.
  const node = await startNodeProcess({ set: { 'quota.window.num': 2, 'controller.quota.window.num': 1 } })
  t.teardown(() => node.stop())
  const open = async (from?: string): Promise<Wire> => {
    const wire = await Wire.open(node.port, '127.0.0.1', from)
    t.teardown(() => wire.close())
    return wire
  }
  const admin = await open()
  const set = async (key: string, value: number | undefined, entityType = 'client-id', entityName = 'samsa-test') => {
    const ops = [{ key, value: value ?? 0, remove: value === undefined }]
    const entries = [{ entity: [{ entityType, entityName }], ops }]
    const response = await admin.request(alterClientQuotas, 1, { entries, validateOnly: false })
    t.equal(response.entries[0]?.errorCode, 0, `${key} ${value}`)
  }
  /**
   * Checks that the next response on the connection comes after the throttle time, and that other connections do not
   * wait.
   */
  const isHeld = async (wire: Wire, pauseMs: number, since: number): Promise<void> => {
    const order: string[] = []
    const other = admin.request(apiVersions, 0, {}).then(() => order.push('other'))
    const held = wire.request(apiVersions, 0, {}).then(() => order.push('held'))
    await Promise.all([other, held])
    t.strictSame(order, ['other', 'held'])
    t.ok(performance.now() - since >= pauseMs - 2, 'the connection is throttled')
  }
  await createTopic(admin, 'orders', 1)
  const batch = buildBatch([{ key: null, value: Buffer.alloc(130_000) }])

  await t.test('producers are throttled when they exceed their byte rate quota', async (t) => {
    await set('producer_byte_rate', 100_000)
    const wire = await open()
    const since = performance.now()
    const { throttleTimeMs } = await wire.request(produce, 9, {
      transactionalId: null,
      acks: -1,
      timeoutMs: 10_000,
      topicData: [{ name: 'orders', partitionData: [{ index: 0, records: batch }] }],
    })
    t.ok(throttleTimeMs > 200 && throttleTimeMs < 400, `${throttleTimeMs} ms`)
    await isHeld(wire, throttleTimeMs, since)
    await set('producer_byte_rate', undefined)
    await writeBatches(admin, 'orders', 0, batch)
  })

  await t.test('consumers are throttled when they exceed their byte rate quota', async (t) => {
    await set('consumer_byte_rate', 100_000)
    const wire = await open()
    const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1e6 }]
    const topics = [{ topic: 'orders', partitions }]
    const since = performance.now()
    const response = await wire.request(fetch, 12, { maxWaitMs: 0, minBytes: 1, maxBytes: 1e6, topics })
    t.equal(response.responses[0]?.partitions[0]?.records?.length, batch.length, 'one of two batches')
    t.ok(response.throttleTimeMs > 200 && response.throttleTimeMs < 400, `${response.throttleTimeMs} ms`)
    await isHeld(wire, response.throttleTimeMs, since)
    await set('consumer_byte_rate', undefined)
  })

  await t.test('clients are throttled when they exceed their request time quota', async (t) => {
    await set('request_percentage', 0.0001)
    const wire = await open()
    const { throttleTimeMs } = await wire.request(apiVersions, 3, {
      clientSoftwareName: 'a',
      clientSoftwareVersion: '1',
    })
    t.equal(throttleTimeMs, 1000, 'the throttle time is at most one window')
    // The admin connection has the same client id, so this request is throttled too.
    await set('request_percentage', undefined)
  })

  await t.test('controller mutations above the quota are rejected or throttled', async (t) => {
    await set('controller_mutation_rate', 1)
    const create = async (version: number, name: string) => {
      const topics = [{ name, numPartitions: 5, replicationFactor: 1, assignments: [], configs: [] }]
      const wire = await open()
      const response = await wire.request(createTopics, version, { topics, timeoutMs: 10_000, validateOnly: false })
      return [response.topics[0]?.errorCode, response.throttleTimeMs > 0]
    }
    t.strictSame(await create(7, 'first'), [0, true], 'an accepted mutation may exceed the remaining quota')
    t.strictSame(await create(7, 'second'), [errorCode('THROTTLING_QUOTA_EXCEEDED'), true])
    t.strictSame(await create(5, 'third'), [0, true], 'old clients do not know the error')
    await set('controller_mutation_rate', undefined)
  })

  await t.test('new connections are limited by the per-IP connection rate quota', async (t) => {
    await set('connection_creation_rate', 2, 'ip', '127.0.0.2')
    const answers = async (from: string): Promise<boolean> => {
      const wire = await open(from)
      return wire.request(apiVersions, 0, {}).then(
        () => true,
        () => false,
      )
    }
    const of = async (from: string) => [await answers(from), await answers(from), await answers(from)]
    t.strictSame(await of('127.0.0.2'), [true, true, false])
    t.strictSame(await of('127.0.0.3'), [true, true, true])
  })
})

t.test('the mutation quota applies to the whole cluster', async (t) => {
  const cluster = await createPatientCluster({ nodes: 2, set: { 'controller.quota.window.num': 1 } })
  t.teardown(() => cluster.stop())
  const wires = await Promise.all(cluster.brokers.map((broker) => Wire.open(Number(broker.split(':')[1]))))
  t.teardown(() => wires.forEach((wire) => wire.close()))
  const [one, other] = wires as [Wire, Wire]
  const entity = [{ entityType: 'client-id', entityName: 'samsa-test' }]
  const ops = [{ key: 'controller_mutation_rate', value: 1, remove: false }]
  await one.request(alterClientQuotas, 1, { entries: [{ entity, ops }], validateOnly: false })
  const create = async (wire: Wire, name: string): Promise<number | undefined> => {
    const topics = [{ name, numPartitions: 20, replicationFactor: 1, assignments: [], configs: [] }]
    const response = await wire.request(createTopics, 7, { topics, timeoutMs: 10_000, validateOnly: false })
    return response.topics[0]?.errorCode
  }
  t.equal(await create(one, 'first'), 0)
  await until('the other node knows the quota', async () => {
    const described = await other.request(describeClientQuotas, 1, { components: [], strict: false })
    return described.entries?.length === 1
  })
  t.equal(await create(other, 'second'), errorCode('THROTTLING_QUOTA_EXCEEDED'))
})
