/** The requests that a broker without a lease serves, relays or rejects. */
import t from 'tap'
import { isRelayable, isRequestWithin } from '../../../lib/node/server/network/request-scope.ts'
import { ClientRedirects } from '../../../lib/node/membership/client-redirects.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { apis, ownApis } from '../../../lib/protocol/apis.ts'

t.test('each request needs the scope of the state that it relies on', async (t) => {
  const cases = [
    ['DescribeHealth', 0, {}, 'node'],
    ['Metadata', 1, { topics: [] }, 'node'],
    ['Metadata', 0, { topics: [] }, 'cluster'],
    ['Metadata', 1, { topics: null }, 'cluster'],
    ['DescribeConfigs', 1, { resources: [{ resourceType: 4, resourceName: '1' }] }, 'node'],
    ['DescribeConfigs', 1, { resources: [{ resourceType: 2, resourceName: 'a' }] }, 'cluster'],
    ['ShareFetch', 1, {}, 'node'],
    ['Fetch', 4, {}, 'partitions'],
    ['FindCoordinator', 1, {}, 'cluster'],
    ['AnApiOfTheFuture', 0, {}, 'cluster'],
  ] as const
  for (const [api, version, request, expected] of cases) {
    const narrowest = ['node', 'partitions', 'cluster'].find((scope) => isRequestWithin(scope, api, version, request))
    t.equal(narrowest, expected, `${api} ${version} ${JSON.stringify(request)}`)
  }
})

t.test(
  'a broker that is cut off disconnects its clients once, and serves the partitions that it must lead',
  async (t) => {
    let [leaders, scope, disconnects] = [{}, 'cluster', []]
    const redirects = new ClientRedirects({
      logger: silentLogger,
      countLeaders: () => leaders,
      serve: (served) => (scope = served),
      disconnectOutside: (kept) => disconnects.push(kept),
    })
    const after = (authority, certain, doubtful) => {
      leaders = { certain, doubtful }
      disconnects = []
      redirects.update(authority)
      return { scope, disconnects }
    }
    t.strictSame(after('unconfirmed', 0, 2), { scope: 'cluster', disconnects: [] })
    t.strictSame(after('cutOff', 2, 0), { scope: 'partitions', disconnects: ['partitions'] })
    t.strictSame(after('cutOff', 1, 1), { scope: 'partitions', disconnects: ['node'] })
    t.strictSame(after('cutOff', 1, 1), { scope: 'partitions', disconnects: [] })
    t.strictSame(after('survivor', 0, 2), { scope: 'cluster', disconnects: [] })
    t.strictSame(after('cutOff', 0, 0), { scope: 'node', disconnects: ['node'] })
  },
)

t.test('a request is relayed only if its response does not depend on the broker that handles it', async (t) => {
  const relayed = (resources) =>
    [...apis, ...ownApis].flatMap(({ name }) => (isRelayable(name, { resources }) ? name : []))
  const configApis = ['DescribeConfigs', 'AlterConfigs', 'IncrementalAlterConfigs']
  const others = `Metadata FindCoordinator CreateTopics DeleteTopics DescribeAcls CreateAcls DeleteAcls CreatePartitions
    ElectLeaders AlterPartitionReassignments ListPartitionReassignments DescribeClientQuotas AlterClientQuotas
    DescribeUserScramCredentials AlterUserScramCredentials UpdateFeatures UnregisterBroker ListConfigResources
    DescribeTopicPartitions AddRaftVoter RemoveRaftVoter TransferLeadership DescribePartitionHistory DescribeForks
    BackupMetadata RestoreCredential DescribeEvents`.split(/\s+/)
  const topic = { resourceType: 2, resourceName: 'orders' }
  t.strictSame(relayed([topic, { resourceType: 4, resourceName: '' }]).sort(), [...others, ...configApis].sort())
  t.strictSame(relayed([topic, { resourceType: 8, resourceName: '1' }]).sort(), others.sort())
})
