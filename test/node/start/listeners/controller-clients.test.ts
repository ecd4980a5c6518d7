/** Kafka's tools connect to the peer listener when given `--bootstrap-controller`. */
import t from 'tap'
import { errorName } from '../../../../lib/common/errors.ts'
import { configOf } from '../../../../lib/config/resolve.ts'
import { apiVersions } from '../../../../lib/protocol/schemas/18-api-versions.ts'
import { respondToKafkaClient } from '../../../../lib/node/start/listeners/controller-clients.ts'
import { describeQuorum } from '../../../../lib/protocol/schemas/55-describe-quorum.ts'
import { describeCluster } from '../../../../lib/protocol/schemas/60-describe-cluster.ts'
import { emptyImage } from '../../../../lib/node/metadata/image.ts'
import { bindPeers } from '../../../../lib/node/start/listeners/peer-listener.ts'
import { silentLogger } from '../../../../lib/node/start/process/logger.ts'
import { systemClock, systemRandom } from '../../../../lib/common/system-deps.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { Wire } from '../../../support/wire.ts'

t.test('a controller without a leader lists the voters, and says why there is no leader', async (t) => {
  const config = configOf({ listeners: 'PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0' })
  const voters = [1, 2].map((id) => ({ id, directoryId: `d${id}`, address: `node-${id}:9093`, reachable: id === 1 }))
  const quorum = {
    image: { ...emptyImage, features: new Map([['group.version', 1]]) },
    leader: undefined,
    describeIfLeader: () => undefined,
    status: () => ({ role: 'candidate', isVoter: true, highWatermark: 0, logEndOffset: 0, voters }) as const,
  }
  const respondToNonPeer = (frame: Buffer) =>
    respondToKafkaClient(frame, { clusterId: 'c', listener: 'CONTROLLER', quorum })
  const peers = await bindPeers(config, {
    clock: systemClock,
    random: systemRandom,
    logger: silentLogger,
    respondToNonPeer,
  })
  t.teardown(() => peers.stop())
  const identity = { nodeId: 1, directoryId: 'd'.repeat(22), incarnationId: 'i'.repeat(22) }
  peers.serve(
    { ...identity, clusterId: 'c', release: 'test' },
    {
      message: () => t.fail('a message'),
      request: () => Promise.reject(new Error('a request')),
      connected: () => t.fail('a node'),
      disconnected: () => undefined,
    },
  )
  const wire = await Wire.open(peers.address?.port ?? 0)
  t.teardown(() => wire.close())
  const software = { clientSoftwareName: 'admin', clientSoftwareVersion: '4.4.0' }
  const { apiKeys, finalizedFeatures } = await wire.request(apiVersions, 4, software)
  assertMatch(t, finalizedFeatures, [{ name: 'group.version', maxVersionLevel: 1 }])
  t.strictSame(
    apiKeys.map(({ apiKey }) => apiKey),
    [apiVersions.key, describeQuorum.key, describeCluster.key],
  )
  const answer = await wire.request(describeCluster, 1, { includeClusterAuthorizedOperations: false, endpointType: 1 })
  t.equal(errorName(answer.errorCode), 'MISMATCHED_ENDPOINT_TYPE')
  assertMatch(t, answer.errorMessage, /--bootstrap-server/)
  assertMatch(
    t,
    await wire.request(describeCluster, 1, { includeClusterAuthorizedOperations: false, endpointType: 2 }),
    {
      controllerId: -1,
      brokers: [{ brokerId: 1, host: 'node-1', port: 9093 }, { brokerId: 2 }],
    },
  )
  const { errorCode, errorMessage } = await wire.request(describeQuorum, 2, { topics: [] })
  t.equal(errorName(errorCode), 'NOT_LEADER_OR_FOLLOWER')
  assertMatch(t, errorMessage, /no leader: .* node 2 \(node-2:9093\) does not answer/)
})
