/** Tests that no unavailable coordinator or partition keeps a backup from saving the other topics. */
import t from 'tap'
import { Producer, ShareConsumer } from '../../../lib/client/index.ts'
import { assertMatch, containing } from '../../support/assertions.ts'
import { until } from '../../support/waiting.ts'
import { startOn, startPair } from './model/node.ts'
import { newLocation, run, start } from './support.ts'

async function pairWithTopics(t) {
  const pair = await startPair()
  t.teardown(() => pair.first.stop())
  await pair.first.admin.createTopic('intact', { assignments: [[1]] })
  await pair.first.producer.send('intact', { value: 'saved' })
  return pair
}

/** Each function returns a node whose topic "intact" has one record, and the topics that must have gaps. */
const obstacles = {
  async 'a commit waits for an offline partition'(t) {
    const { first, second } = await pairWithTopics(t)
    await first.admin.createTopic('offline', { assignments: [[2]] })
    const writer = new Producer({ bootstrapServers: first.bootstrap, transactionalId: 'stuck' })
    t.teardown(() => writer.close())
    const transaction = await writer.beginTransaction()
    await transaction.send('offline', { value: 'waits' })
    await second.stop()
    await transaction.commit()
    return { node: first, lacking: ['offline', '__transaction_state'] }
  },

  async 'the log of a group coordinator is corrupt'(t) {
    const before = await startOn()
    await before.admin.createTopic('intact', { partitions: 1 })
    await before.producer.send('intact', { value: 'saved' })
    await before.admin.alterGroupOffsets('<<group>>', [{ topic: 'intact', partition: 0, nextOffset: 1 }])
    await before.admin.alterGroupOffsets('later', [{ topic: 'intact', partition: 0, nextOffset: 1 }])
    await before.stop()
    const node = await startOn(before.disk, {}, new Map([['<<group>>', 'flippedBit']]))
    t.teardown(() => node.stop())
    return { node, lacking: ['__consumer_offsets'] }
  },

  async 'the state of a share group is offline'(t) {
    const { first, second } = await pairWithTopics(t)
    await first.admin.createTopic('__share_group_state', { assignments: [[2]] })
    await first.admin.alterConfigs({ type: 'group', name: 'jobs' }, { 'share.auto.offset.reset': 'earliest' })
    const consumer = new ShareConsumer({ bootstrapServers: first.bootstrap, groupId: 'jobs', topics: ['intact'] })
    await new Promise((received, failed) => {
      consumer.forEach(received).catch(failed)
    })
    await consumer.close()
    await second.stop()
    return { node: first, lacking: ['__consumer_offsets', '__share_group_state'] }
  },
}

for (const [name, create] of Object.entries(obstacles))
  t.test(`the other topics are saved if ${name}`, async (t) => {
    const [{ node, lacking }, target, location] = await Promise.all([create(t), start(t), newLocation(t)])
    await until(
      'the intact topic is served',
      async () => (await node.admin.describeTopic('intact')).partitions[0].leader === 1,
    )
    const created = await run(`backup ${location} -b ${node.bootstrap} --timeout 3 --json`)
    t.equal(created.code, 3, created.out)
    t.strictSame(
      created
        .json()
        .gaps.map(({ topic }) => topic)
        .sort(),
      lacking.toSorted(),
    )
    assertMatch(t, await target.run(`restore ${location}`), { code: 1, out: containing('the restore is incomplete') })
    t.strictSame(await target.values('intact'), ['0=saved'])
  })
