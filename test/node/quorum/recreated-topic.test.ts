/** A CreateTopics request that is retried with the next active controller never reuses the id of a deleted topic. */
import t from 'tap'
import { QuorumWorld } from './quorum-world.ts'

const firstId = 'first-topic-id-0000000'

/** Sends a request whose response is lost, lets `meanwhile` act on the topic, and kills the active controller. */
async function createWithFailover(meanwhile: 'keep' | 'delete'): Promise<{ created: unknown; id: string | undefined }> {
  const world = new QuorumWorld(1)
  await world.form(3)
  const leader = await world.leader()
  const [sender = 0, other = 0] = [1, 2, 3].filter((id) => id !== leader)
  await world.broker(other)
  const topic = { name: 'a', topicId: firstId, partitions: 1, replicationFactor: 1, assignments: [], configs: [] }
  world.lose.responses = Infinity
  const creating = world.quorum(sender).request({ kind: 'createTopics', topics: [topic], validateOnly: false }, 60_000)
  await world.clock.until('the topic exists', () => world.quorum(leader).image.topicsByName.has('a'))
  if (meanwhile === 'delete')
    await world.done('deleted', world.quorum(leader).request({ kind: 'deleteTopics', topicIds: [firstId] }))
  world.kill(leader)
  world.lose.responses = 0
  const { topics } = await world.done('created', creating)
  return { created: topics, id: world.quorum(sender).image.topicsByName.get('a')?.topicId }
}

t.test('a CreateTopics retry after a failover returns the topic that the first attempt created', async (t) => {
  const { created, id } = await createWithFailover('keep')
  t.equal(id, firstId)
  t.strictSame(created, [{ name: 'a', topicId: firstId, partitions: 1, replicationFactor: 1 }])
})

t.test("a CreateTopics retry uses a new topic id if the first attempt's topic was deleted", async (t) => {
  const { created, id } = await createWithFailover('delete')
  t.not(id, firstId)
  t.strictSame(created, [{ name: 'a', topicId: id, partitions: 1, replicationFactor: 1 }])
})
