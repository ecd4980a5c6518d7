/** Requests to a node that is starting, or to a controller without brokers, must not break later requests. */
import t from 'tap'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { clientDeps } from '../../../lib/client/api/open-cluster.ts'
import type { Address } from '../../../lib/common/address.ts'
import { Kafka } from '../../../lib/web/http/kafka.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { systemRandom } from '../../../lib/common/system-deps.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { testNode } from '../../node/server/node.ts'
import { until } from '../../support/waiting.ts'
import { askAt } from './node-http.ts'

t.test('HTTP requests received during node startup do not break later requests', async (t) => {
  const [address, url] = [`127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`]
  const [clusterId, directoryId] = [systemRandom.uuid(), systemRandom.uuid()]
  const common = { 'controller.listener.names': 'PEERS', 'controller.quorum.bootstrap.servers': address }
  const listeners = 'PLAINTEXT://127.0.0.1:0,PEERS://127.0.0.1:0'
  const starting = testNode(
    t,
    { ...common, 'node.id': '1', 'process.roles': 'broker', listeners, 'samsa.http.listener': url },
    { clusterId },
  )
  const ask = askAt(url)
  const early = await until('its port is open', () => ask('GET', '/api/topics').catch(() => undefined))
  assertMatch(t, early, { status: 503, json: { message: 'The node is starting.' } })
  await testNode(
    t,
    { ...common, 'node.id': '9', 'process.roles': 'controller', listeners: `PEERS://${address}` },
    { clusterId, initialVoters: [{ id: 9, directoryId, address }] },
  )
  const { port } = await starting
  t.equal((await ask('POST', '/api/topics', { name: 'orders' })).status, 201)
  assertMatch(t, (await ask('GET', '/api/topics')).json, { topics: [{ name: 'orders' }] })

  const brokers: Address[] = []
  const options = { bootstrap: () => brokers, allowedHosts: [], node: undefined }
  const kafka = new Kafka(options, { ...clientDeps(), logger: silentLogger })
  t.teardown(() => kafka.close())
  await assertRejects(t, kafka.cluster.metadata([]), /None of 0 brokers/)
  brokers.push({ host: '127.0.0.1', port })
  t.equal((await kafka.cluster.metadata([])).brokers.length, 1)
})
