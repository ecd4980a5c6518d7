/** Tests when groups resolve their regular expressions again. */
import t from 'tap'
import { ImageTopics } from '../../../lib/node/broker/groups/topics-view.ts'

t.test('the version of the topics changes with the ACLs, but not with other metadata', async (t) => {
  const [delta, security] = [{ deletedTopics: [], topics: [] }, { acls: new Map() }]
  const topics = new ImageTopics({ endOffset: 1, security })
  topics.apply(delta, { endOffset: 2, security })
  t.equal(topics.version, 1)
  topics.apply(delta, { endOffset: 3, security: { acls: new Map([['grant', {}]]) } })
  t.equal(topics.version, 3)
})
