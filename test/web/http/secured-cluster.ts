/** An in-process cluster of a controller (node 1) and two brokers, each with an HTTP listener. */
import type { Test } from 'tap'
import { scramCredentials } from '../../../lib/client/admin/users.ts'
import { basicAuthorization } from '../../../lib/client/http/send.ts'
import { standardAuthorizer } from '../../../lib/config/security-configs.ts'
import { createLogger } from '../../../lib/node/start/process/logger.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { MemoryDisk } from '../../../storage/memory-disk.ts'
import { testNode } from '../../node/server/node.ts'
import { patientDetectors } from '../../support/failure-detectors.ts'
import { type Ask, askAt } from './node-http.ts'

const users = ['admin', 'app', 'guest'].flatMap((name) =>
  scramCredentials({ name, password: name, salt: Buffer.alloc(16, 1) }).map((one) => ({
    type: 'scramCredential',
    ...one,
  })),
)

/** Returns the credentials of a user, whose initial password is its name. */
export const byPassword = (user: string, password = user) => ({
  headers: { authorization: basicAuthorization(user, password) },
})

/** Starts the cluster. Besides configs, `settings` has the `protocols` of the listeners, and an HTTP `scheme`. */
export async function securedCluster(t: Test, settings) {
  const lines = []
  const logger = await createLogger({
    level: 'info',
    pretty: false,
    destination: { write: (line) => lines.push(JSON.parse(line)) },
  })
  const nodes = {}
  for (const id of [1, 2, 3]) nodes[id] = { peer: await freePort(), http: await freePort(), storage: new MemoryDisk() }
  const start = async (id: number, { protocols, scheme = 'http', ...configs }) => {
    const { peer, http, storage, running } = nodes[id]
    await running?.stop()
    const clients = []
    for (const name of id === 1 ? [] : protocols)
      clients.push(`${name}://127.0.0.1:${(nodes[id][name] ??= await freePort())}`)
    nodes[id].url = `${scheme}://127.0.0.1:${http}`
    const all = {
      ...patientDetectors,
      'node.id': String(id),
      'process.roles': id === 1 ? 'controller' : 'broker',
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.voters': `1@127.0.0.1:${nodes[1].peer}`,
      listeners: [...clients, `CONTROLLER://127.0.0.1:${peer}`].join(),
      'samsa.http.listener': nodes[id].url,
      'authorizer.class.name': standardAuthorizer,
      'super.users': 'User:admin',
      'samsa.initial.security': JSON.stringify(users),
      'offsets.topic.replication.factor': '2',
      'offsets.topic.num.partitions': '2',
      'connection.failed.authentication.delay.ms': '0',
      ...configs,
    }
    nodes[id].running = await testNode({ teardown() {} }, all, { logger, storage })
  }
  t.teardown(() => Promise.all([3, 2, 1].map((id) => nodes[id].running?.kill())))
  await start(1, settings)
  await Promise.all([start(2, settings), start(3, settings)])
  const at =
    (id: number, { headers, ...options } = {}): Ask =>
    (method, path, body) =>
      askAt(nodes[id].url, options)(method, path, body, headers)
  return { nodes, lines, restart: start, at }
}
