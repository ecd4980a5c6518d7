/**
 * Kafka's tools connect to the peer listener when given `--bootstrap-controller`. They get an error that explains what
 * to use instead.
 */
import t from 'tap'
import { errorName } from '../../../../lib/common/errors.ts'
import { configOf } from '../../../../lib/config/resolve.ts'
import { apiVersions } from '../../../../lib/protocol/schemas/18-api-versions.ts'
import { describeCluster } from '../../../../lib/protocol/schemas/60-describe-cluster.ts'
import { bindPeers } from '../../../../lib/node/start/listeners/peer-listener.ts'
import { silentLogger } from '../../../../lib/node/start/process/logger.ts'
import { systemClock, systemRandom } from '../../../../lib/common/system-deps.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { Wire } from '../../../support/wire.ts'

t.test('an admin client that connects to the controller listener is told to use --bootstrap-server', async (t) => {
  const config = configOf({ listeners: 'PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0' })
  const peers = await bindPeers(config, { clock: systemClock, random: systemRandom, logger: silentLogger })
  t.teardown(() => peers.stop())
  const nobody = { nodeId: 1, directoryId: 'd'.repeat(22), incarnationId: 'i'.repeat(22) }
  peers.serve(
    { ...nobody, clusterId: 'c', release: 'test' },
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
  const { apiKeys } = await wire.request(apiVersions, 4, software)
  t.strictSame(
    apiKeys.map(({ apiKey }) => apiKey),
    [apiVersions.key, describeCluster.key],
  )
  const answer = await wire.request(describeCluster, 1, { includeClusterAuthorizedOperations: false, endpointType: 2 })
  t.equal(errorName(answer.errorCode), 'MISMATCHED_ENDPOINT_TYPE')
  assertMatch(t, answer.errorMessage, /--bootstrap-server/)
})
