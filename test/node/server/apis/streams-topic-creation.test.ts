/** The internal topics of a streams group are created with the access of the member that needs them. */
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { configOf } from '../../../../lib/config/resolve.ts'
import { emptyImage } from '../../../../lib/node/metadata/image.ts'
import { accessOf, waitLimitOf } from '../../../../lib/node/quorum/pending-request.ts'
import { StreamsTopicCreation } from '../../../../lib/node/server/apis/shared/streams-topic-creation.ts'
import { silentLogger } from '../../../../lib/node/start/process/logger.ts'
import { SimulatedClock } from '../../../support/clock.ts'

/** Returns what the controller would check for each request, and how long that request would wait for it. */
async function requestsFor(provisional) {
  const requests = []
  const request = (_, timeoutMs, origin) => {
    const { permissions, credentialVersion } = accessOf(emptyImage, origin)
    requests.push({ permissions, credentialVersion, waitMs: waitLimitOf(origin, timeoutMs) })
    return new Promise(() => undefined)
  }
  const services = {
    config: configOf({}),
    clock: new SimulatedClock(),
    logger: silentLogger,
    random: { uuid: () => 'id' },
  }
  const authorizer = { allows: (_, operation, { type }) => type === 'topic', isSuperUser: () => false }
  const context = { principal: 'User:bob', authorizer, provisional, isAbandoned: () => false }
  const topics = [{ name: 'changelog', partitions: 1, replicationFactor: 0, topicConfigs: [] }]
  new StreamsTopicCreation({ ...services, quorum: { request } }).request('group', topics, context)
  await turn()
  return requests
}

t.test('the controller authorizes the creation again, for which a broker waits only briefly', async (t) => {
  const permissions = [{ operation: 'create', type: 'topic', name: 'changelog' }]
  for (const session of [undefined, { credentialVersion: undefined }, { credentialVersion: 'unconfirmed' }]) {
    const expected = { permissions, credentialVersion: session?.credentialVersion, waitMs: 5000 }
    t.strictSame(await requestsFor(session), [expected])
  }
})
