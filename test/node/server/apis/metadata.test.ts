/** Tests topics, features and configs against an in-memory node, over a socket. */
import t from 'tap'
import { errorCode, errorName } from '../../../../lib/common/errors.ts'
import { zeroUuid } from '../../../../lib/common/ids.ts'
import type { ResponseOf } from '../../../../lib/protocol/schema.ts'
import { metadata } from '../../../../lib/protocol/schemas/03-metadata.ts'
import { apiVersions } from '../../../../lib/protocol/schemas/18-api-versions.ts'
import { describeConfigs } from '../../../../lib/protocol/schemas/32-describe-configs.ts'
import { incrementalAlterConfigs } from '../../../../lib/protocol/schemas/44-incremental-alter-configs.ts'
import { describeTopicPartitions } from '../../../../lib/protocol/schemas/75-describe-topic-partitions.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { until } from '../../../support/waiting.ts'
import { connectedNode, createTopic, testNode } from '../node.ts'

t.test('with auto-creation, old Metadata versions wait for the new topic, and newer clients must retry', async (t) => {
  const { wire } = await connectedNode(t)
  const request = async (version: number, names: string[] | null, allowAutoTopicCreation = true) => {
    const response = await wire.request(metadata, version, {
      topics: names?.map((name) => ({ name, topicId: zeroUuid })) ?? null,
      allowAutoTopicCreation,
    })
    return response.topics.map((topic) => `${errorName(topic.errorCode)} ${topic.partitions.length}`)
  }
  t.strictSame(await request(6, ['new'], false), ['UNKNOWN_TOPIC_OR_PARTITION 0'])
  t.strictSame(await request(6, null), [], 'a request for all topics creates nothing')
  t.strictSame(await Promise.all([request(6, ['new', 'a b']), request(4, ['new'])]), [
    ['NONE 1', 'INVALID_TOPIC_EXCEPTION 0'],
    ['NONE 1'],
  ])
  await request(6, ['a.1', 'a.2', 'a.3', 'a.4'])
  t.strictSame(
    await request(6, ['a_1', 'a_2', 'a_3', 'a_4']),
    Array.from({ length: 4 }, () => 'INVALID_TOPIC_EXCEPTION 0'),
    'names that collide with existing topics are rejected',
  )
  t.strictSame(await request(12, ['newer']), ['UNKNOWN_TOPIC_OR_PARTITION 0'])
  await until('the topic is there', async () => (await request(12, ['newer'], false))[0] === 'NONE 1')
})

t.test('auto-creation can be disabled', async (t) => {
  const node = await testNode(t, { 'auto.create.topics.enable': 'false' })
  const wire = await node.wire()
  const response = await wire.request(metadata, 4, {
    topics: [{ name: 'x', topicId: zeroUuid }],
    allowAutoTopicCreation: true,
  })
  t.strictSame(
    response.topics.map((topic) => errorName(topic.errorCode)),
    ['UNKNOWN_TOPIC_OR_PARTITION'],
  )
})

t.test('metadata can be requested by topic id', async (t) => {
  const { wire } = await connectedNode(t)
  const { topicId } = await createTopic(wire, 'x')
  const byId = (version: number, id: string) =>
    wire.request(metadata, version, { topics: [{ name: version < 12 ? '' : null, topicId: id }] })
  assertMatch(t, (await byId(12, topicId)).topics, [{ name: 'x', errorCode: 0 }])
  assertMatch(t, (await byId(12, 'B'.repeat(22).slice(0, 21) + 'A')).topics, [
    { name: null, errorCode: errorCode('UNKNOWN_TOPIC_ID') },
  ])
  assertMatch(t, (await byId(12, zeroUuid)).topics, [{ errorCode: errorCode('UNKNOWN_SERVER_ERROR') }])
  assertMatch(t, (await byId(10, topicId)).topics, [{ errorCode: errorCode('INVALID_REQUEST') }])
})

t.test(
  'ApiVersions v3 reports the supported and finalized features, and validates the client software name',
  async (t) => {
    const { wire } = await connectedNode(t)
    const response = await wire.request(apiVersions, 3, { clientSoftwareName: 'a', clientSoftwareVersion: '1' })
    assertMatch(t, response, {
      supportedFeatures: [{ name: 'metadata.version' }],
      finalizedFeatures: [
        { name: 'metadata.version', maxVersionLevel: 30 },
        { name: 'kraft.version', maxVersionLevel: 1 },
        { name: 'eligible.leader.replicas.version', maxVersionLevel: 1 },
        { name: 'group.version', maxVersionLevel: 1 },
        { name: 'transaction.version', maxVersionLevel: 2 },
        { name: 'share.version', maxVersionLevel: 2 },
        { name: 'streams.version', maxVersionLevel: 1 },
        { name: 'samsa.store.version', maxVersionLevel: 1 },
      ],
    })
    t.ok(response.finalizedFeaturesEpoch > 0)
    t.equal(
      (await wire.request(apiVersions, 3, { clientSoftwareName: '-', clientSoftwareVersion: '1' })).errorCode,
      errorCode('INVALID_REQUEST'),
    )
  },
)

t.test('partitions can be described page by page', async (t) => {
  const { wire } = await connectedNode(t)
  await createTopic(wire, 'a', 3)
  await createTopic(wire, 'b', 2)
  const seen: string[] = []
  let cursor: ResponseOf<typeof describeTopicPartitions>['nextCursor'] = null
  let pages = 0
  do {
    const page: ResponseOf<typeof describeTopicPartitions> = await wire.request(describeTopicPartitions, 0, {
      topics: [],
      responsePartitionLimit: 2,
      cursor,
    })
    for (const { name, partitions } of page.topics)
      for (const { partitionIndex } of partitions) seen.push(`${name}-${partitionIndex}`)
    cursor = page.nextCursor
    pages++
  } while (cursor !== null)
  t.strictSame(seen, ['a-0', 'a-1', 'a-2', 'b-0', 'b-1'])
  t.equal(pages, 3)
})

t.test('configs are described with their values and sources, and invalid requests get errors', async (t) => {
  // With any retention config, a test node keeps the default retention time.
  const wire = await (await testNode(t, { 'log.retention.check.interval.ms': '60000' })).wire()
  await createTopic(wire, 'c', 1, [{ name: 'retention.ms', value: '1234' }])
  const describe = async (resourceType: number, resourceName: string, configurationKeys: string[] | null) =>
    (
      await wire.request(describeConfigs, 4, {
        resources: [{ resourceType, resourceName, configurationKeys }],
        includeSynonyms: true,
      })
    ).results[0]
  assertMatch(t, await describe(2, 'c', ['retention.ms']), {
    errorCode: 0,
    configs: [
      {
        name: 'retention.ms',
        value: '1234',
        configSource: 1,
        configType: 5,
        synonyms: [{ name: 'retention.ms', source: 1 }],
      },
    ],
  })
  assertMatch(t, await describe(2, 'c', ['max.message.bytes']), {
    configs: [{ value: '1048588', configSource: 5, synonyms: [{ name: 'message.max.bytes', source: 5 }] }],
  })
  assertMatch(t, await describe(2, 'nope', null), { errorCode: errorCode('UNKNOWN_TOPIC_OR_PARTITION') })
  assertMatch(t, await describe(4, '2', null), { errorCode: errorCode('INVALID_REQUEST') })
  assertMatch(t, await describe(4, '1', ['message.max.bytes']), {
    errorCode: 0,
    configs: [{ value: '1048588', configSource: 5 }],
  })
  const change = async (
    resourceType: number,
    resourceName: string,
    name: string,
    configOperation: number,
    value: string | null,
  ) =>
    errorName(
      (
        await wire.request(incrementalAlterConfigs, 1, {
          resources: [{ resourceType, resourceName, configs: [{ name, configOperation, value }] }],
          validateOnly: false,
        })
      ).responses[0]?.errorCode ?? -1,
    )
  t.equal(await change(2, 'c', 'retention.ms', 1, null), 'NONE')
  assertMatch(t, await describe(2, 'c', ['retention.ms']), { configs: [{ value: '604800000', configSource: 5 }] })
  t.equal(await change(2, 'c', 'retention.ms', 9, '1'), 'UNKNOWN_SERVER_ERROR')
  t.equal(await change(2, 'c', 'retention.ms', 0, null), 'INVALID_REQUEST')
  t.equal(await change(2, 'c', 'retention.ms', 0, 'x'), 'INVALID_CONFIG')
  t.equal(await change(4, '1', 'node.id', 0, '7'), 'INVALID_REQUEST')
  t.equal(await change(4, '', 'message.max.bytes', 0, '2000'), 'NONE')
  assertMatch(t, await describe(2, 'c', ['max.message.bytes']), { configs: [{ value: '2000', configSource: 3 }] })
})
