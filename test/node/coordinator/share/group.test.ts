/** Share groups in the group coordinator. */
import t from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { ShardWorld } from '../shard-world.ts'

const groupId = 'g'

function open(settings = {}) {
  const world = new ShardWorld(settings)
  const topicId = world.topic('orders', 2)
  const beat = (memberId: string, memberEpoch = 0, subscribedTopicNames = memberEpoch === 0 ? ['orders'] : null) =>
    world.request('shareHeartbeat', { groupId, memberId, memberEpoch, rackId: null, subscribedTopicNames })
  const describe = () => world.request('describeShareGroup', { groupId })
  return { world, beat, describe, of: (...partitions: number[]) => [{ topicId, partitions }] }
}

t.test('a new member gets partitions in its first response, even within the assignment interval', async (t) => {
  const { beat, of } = open()
  const first = beat('a')
  t.strictSame(first.assignment, of(0, 1))
  t.strictSame(beat('b').assignment, of(1))
  t.strictSame(beat('a', first.memberEpoch).assignment, of(0))
  assertMatch(
    t,
    beat('a', first.memberEpoch),
    { error: 'NONE', assignment: undefined },
    'the previous epoch is accepted',
  )
  t.equal(beat('a', 99).error, 'FENCED_MEMBER_EPOCH')
})

t.test(
  'heartbeats keep requesting the share state of subscribed partitions until the broker has created that state',
  async (t) => {
    const { world, beat, describe, of } = open()
    const { creation, memberEpoch } = beat('a')
    t.strictSame(creation, { partitions: of(0, 1), added: [] })
    t.equal(beat('a', memberEpoch).creation, creation)
    world.topic('orders', 3)
    const grown = beat('a', memberEpoch).creation
    world.request('shareStateCreated', { groupId, creation })
    t.equal(beat('a').creation, grown, 'a report about the earlier partitions is ignored')
    world.request('shareStateCreated', { groupId, creation: grown })
    t.equal(beat('a').creation, undefined)
    t.strictSame(describe().statePartitions, of(0, 1, 2))
  },
)

t.test('added partitions start at offset 0, even if the coordinator changes before their state exists', async (t) => {
  const { world, beat, describe, of } = open()
  beat('a')
  world.topic('orders', 3)
  t.strictSame(describe().addedPartitions, of(2), 'they are known before a member sees them')
  t.strictSame(beat('a').creation.added, of(2))
  world.compactLog()
  world.reload()
  t.strictSame(beat('a').creation, { partitions: of(0, 1, 2), added: of(2) })
})

t.test('a topic that is created after the subscription starts at offset 0, unlike an existing one', async (t) => {
  const { world, beat } = open()
  world.request('shareStateCreated', { groupId, creation: beat('a').creation })
  beat('b', 0, ['later'])
  const topicId = world.topic('later', 1)
  world.topic('existing', 1)
  t.strictSame(beat('b', 0, ['later', 'existing']).creation.added, [{ topicId, partitions: [0] }])
})

t.test('if a member joins while the share state is being deleted, the state is created again', async (t) => {
  const { world, beat, of } = open()
  world.request('shareStateCreated', { groupId, creation: beat('a').creation })
  t.equal(world.request('removeSharePartitions', { groupId, partitions: of(0, 1) }).error, 'NON_EMPTY_GROUP')
  t.strictSame(beat('a').creation, { partitions: of(0, 1), added: [] })
})

t.test('a new coordinator keeps the members and their assignments, and expires silent members', async (t) => {
  const { world, beat, describe, of } = open()
  const [a] = [beat('a'), beat('b')]
  const { memberEpoch } = beat('a', a.memberEpoch)
  const before = describe()
  world.compactLog()
  world.reload()
  t.strictSame(describe(), before)
  world.pass(40_000)
  assertMatch(t, beat('a', memberEpoch), { memberEpoch, assignment: undefined })
  world.pass(5000)
  t.strictSame(beat('a', memberEpoch).assignment, of(0, 1))
  t.strictSame(
    describe().members.map(({ memberId }) => memberId),
    ['a'],
  )
})

t.test('a full group rejects new members, but lets its existing members rejoin', async (t) => {
  const { beat } = open({ shareMaxSize: 1 })
  t.strictSame([beat('a').error, beat('b').error, beat('a').error], ['NONE', 'GROUP_MAX_SIZE_REACHED', 'NONE'])
})

t.test('an empty group never expires, and can be deleted only after its share state has been deleted', async (t) => {
  const { world, beat, describe, of } = open()
  beat('a')
  beat('a', -1)
  world.pass(1_300_000)
  t.equal(world.request('deleteGroup', { groupId }).error, 'NON_EMPTY_GROUP')
  world.request('removeSharePartitions', { groupId, partitions: of(0, 1) })
  world.pass(1_300_000)
  t.equal(describe().groupState, 'Empty')
  t.equal(world.request('deleteGroup', { groupId }).error, 'NONE')
  world.reload()
  t.equal(describe().error, 'GROUP_ID_NOT_FOUND')
})
