/** Two separate clusters play a current and a lagging broker, so that the test decides when the latter catches up. */
import t from 'tap'
import { alterConfigs } from '../../lib/client/admin/configs.ts'
import { createPartitions, createTopics, deleteTopics } from '../../lib/client/admin/topics.ts'
import { ClientError } from '../../lib/client/errors.ts'
import { awaitAgreement } from '../../lib/client/admin/broker-agreement.ts'
import { start } from '../tools/backup/support.ts'

const timeoutMs = 60_000
const changes = {
  creation: (client) =>
    createTopics(client, [{ name: 'a', partitions: 1, replicationFactor: 1, configs: {} }], timeoutMs),
  partitions: (client) => createPartitions(client, [{ name: 'a', count: 2 }], timeoutMs),
  config: (client) =>
    alterConfigs(client, { type: 'topic', name: 'a' }, [{ name: 'retention.ms', value: '-1' }], timeoutMs),
  deletion: (client) => deleteTopics(client, ['a'], timeoutMs),
}

t.test('waits for a lagging broker, but not for a dead one, and not forever', async (t) => {
  const clients = [(await start(t)).client, (await start(t)).client]
  const listed = [0, 1, 2]
  /** Returns the simulated seconds that have passed. Each delay takes one second. */
  const secondsUntilAgreement = async (onSecond, source = 'broker:0') => {
    let seconds = 0
    const cluster = {
      deps: { clock: { monotonic: () => seconds * 1000, after: () => ({ cancel() {} }) } },
      retry: (_, attempt) => attempt(),
      awaitWhileListed: (_, response) => response,
      metadata: async () => ({ brokers: listed.map((id) => ({ id, host: 'broker', port: id })) }),
      broker: (id) => clients[id]?.anyBroker() ?? Promise.reject(new ClientError('connect', 'The broker is down.')),
      delay: async () => onSecond(++seconds),
    }
    return (await awaitAgreement(cluster, ['a'], source, timeoutMs)) ? seconds : `expired after ${seconds}`
  }
  for (const [name, change] of Object.entries(changes)) {
    await change(clients[0])
    t.equal(await secondsUntilAgreement(() => undefined), 'expired after 10', `${name}: the broker stays behind`)
    t.equal(await secondsUntilAgreement((second) => second === 2 && change(clients[1])), 2, `${name}: it catches up`)
  }
  const fence = (second) => second === 3 && listed.pop()
  t.equal(await secondsUntilAgreement(fence, 'broker:2'), 3, 'a dead source may have been ahead of all other brokers')
})
