/** Compares the cached write permissions of connections with decisions that are computed afresh. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import type { Acl } from '../../../../lib/common/acls.ts'
import { StandardAuthorizer } from '../../../../lib/node/authorizer/authorizer.ts'
import { emptyImage, type MetadataDelta, type MetadataImage } from '../../../../lib/node/metadata/image.ts'
import { findTopic } from '../../../../lib/node/server/apis/shared/topics.ts'
import { WritableTopics } from '../../../../lib/node/server/apis/shared/writable-topics.ts'
import { chooseSeed, rounds, seeded } from '../../../support/seed.ts'
import { topicImage } from '../../broker/fixture.ts'

// The names are also used as the ids of other topics, so a cache must not confuse the two.
const names = ['a', 'b', '__consumer_offsets']
const principals = ['User:alice', 'User:bob']

t.test('a cached decision equals a fresh one after any changes of topics, ACLs and principals', async (t) => {
  const random = seeded(chooseSeed())
  const listeners: ((delta: MetadataDelta) => void)[] = []
  const quorum = { image: emptyImage, subscribe: listeners.push.bind(listeners) }
  const publish = (change: Partial<MetadataImage>, topics: readonly string[]): void => {
    quorum.image = { ...quorum.image, ...change }
    for (const listener of listeners)
      listener({ brokers: new Set(), topics: new Set(topics), deletedTopics: [], configs: new Set() })
  }
  const authorizer = new StandardAuthorizer(
    { superUsers: [], allowsWithoutAcls: true },
    () => quorum.image.security.acls,
  )
  const connections = principals.map((principal) => ({
    principal,
    host: '::1',
    authorizer,
    signal: new AbortController().signal,
  }))
  const changeTopics = (): void => {
    const shift = random.below(3)
    const topics = names
      .map((name, index) => ({ ...topicImage(name, 1), topicId: names[(index + shift) % 3] }))
      .filter(() => random.below(4) > 0)
    const by = (key: 'name' | 'topicId') => new Map(topics.map((topic) => [topic[key], topic]))
    publish({ topicsById: by('topicId'), topicsByName: by('name') }, names)
  }
  const changeAcl = (): void => {
    const acl: Acl = {
      resourceType: 'topic',
      patternType: 'literal',
      resourceName: random.pick(names),
      principal: random.pick(principals),
      host: '*',
      operation: random.pick(['read', 'write']),
      permission: random.pick(['allow', 'deny']),
    }
    publish({ security: { ...emptyImage.security, acls: new Map([['id', acl]]) } }, [])
  }
  const authenticate = (): void => void (random.pick(connections).principal = random.pick(principals))
  const cache = new WritableTopics(quorum)
  const errors = new Set<string>()
  for (let step = 0; step < 1000 * rounds(3); step++) {
    if (random.below(8) === 0) random.pick([changeTopics, changeAcl, authenticate])()
    const reference = { name: random.pick(names), topicId: random.pick(names) }
    const request = [reference, random.below(2) === 0, random.pick(connections)] as const
    const { found, error } = findTopic(quorum.image, ...request, 'write')
    const expected = found === undefined ? error : { image: found, isInternal: found.name === '__consumer_offsets' }
    deepStrictEqual(cache.find(...request), expected)
    errors.add(error)
  }
  t.strictSame([...errors].sort(), [
    'NONE',
    'TOPIC_AUTHORIZATION_FAILED',
    'UNKNOWN_TOPIC_ID',
    'UNKNOWN_TOPIC_OR_PARTITION',
  ])
})

t.test('a connection is authorized only once for each of its first 100 topics', async (t) => {
  const topics = Array.from({ length: 102 }, (_, index) => topicImage(`t${index}`, 1))
  const image = { ...emptyImage, topicsByName: new Map(topics.map((topic) => [topic.name, topic])) }
  const cache = new WritableTopics({ image, subscribe() {} })
  const asked = new Set<string>()
  const authorizer = { allows: (_requester, _operation, { name }) => asked.add(name).size > 0 }
  const connection = { principal: 'User:alice', authorizer, signal: new AbortController().signal }
  for (const { name } of topics) cache.find({ name }, false, connection)
  asked.clear()
  for (const { name } of topics) cache.find({ name }, false, connection)
  t.strictSame([...asked], ['t100', 't101'])
})
