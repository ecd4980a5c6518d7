/** Tests that polls of the REST Proxy API fill up, and skip no record whatever happens to clients and brokers. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { setTimeout } from 'node:timers/promises'
import t from 'tap'
import { clientDeps } from '../../../lib/client/api/open-cluster.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { produce } from '../../../lib/protocol/schemas/00-produce.ts'
import { parseAddresses } from '../../../lib/tools/cli/shared/with-cluster.ts'
import { HttpListener } from '../../../lib/web/http/listener.ts'
import { HttpServer } from '../../../lib/web/http/server.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { batchOf, createTopic, testNode } from '../../node/server/node.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { createPatientCluster } from '../../support/patient-cluster.ts'
import { until } from '../../support/waiting.ts'
import { askAt } from './node-http.ts'

const options = { name: 'c', format: 'json', 'auto.offset.reset': 'earliest', 'consumer.request.timeout.ms': 60_000 }
const instance = '/consumers/g/instances/c'

t.test('a backlog of 10,000 batches takes at most 20 polls', async (t) => {
  const url = `http://127.0.0.1:${await freePort()}`
  const wire = await (await testNode(t, { 'samsa.http.listener': url })).wire()
  await createTopic(wire, 'backlog')
  const sent = Array.from({ length: 10_000 }, (_, index) => index)
  for (const value of sent) {
    const topicData = [{ name: 'backlog', partitionData: [{ index: 0, records: batchOf(String(value)) }] }]
    await wire.request(produce, 9, { transactionalId: null, acks: 1, timeoutMs: 60_000, topicData })
  }
  const ask = askAt(url)
  await ask('POST', '/consumers/g', options)
  await ask('POST', `${instance}/subscription`, { topics: ['backlog'] })
  const polls = []
  while (polls.length < 20 && polls.flat().length < sent.length)
    polls.push((await ask('GET', `${instance}/records`)).json)
  t.equal(
    polls
      .flat()
      .map(({ value }) => value)
      .join(),
    sent.join(),
    `${polls.length} polls`,
  )
})

t.test('no record is skipped or committed early, despite abandoned polls, seeks and kills', async (t) => {
  const random = seeded(chooseSeed())
  const cluster = await createPatientCluster({ nodes: 3 })
  t.teardown(() => cluster.stop())
  const site = { bootstrap: () => parseAddresses(cluster.bootstrap), allowedHosts: [], node: undefined }
  const listener = new HttpListener(
    async () => new HttpServer(site, { ...clientDeps(), logger: silentLogger }),
    silentLogger,
  )
  t.teardown(() => listener.stop())
  const port = await listener.bind({ host: '127.0.0.1', port: 0 })
  const ask = askAt(`http://127.0.0.1:${port}`)
  await ask('POST', '/api/topics', { name: 't', partitions: 2, replicationFactor: 3 })
  const partitions = [0, 1].map((partition) => ({ topic: 't', partition }))
  const [ends, positions] = [
    [0, 0],
    [0, 0],
  ]
  const open = async () => {
    // The minimum is never reached, so a poll holds its records until its timeout.
    await ask('POST', '/consumers/g', { ...options, 'fetch.min.bytes': 1e6 })
    await ask('POST', `${instance}/assignments`, { partitions })
    await until(
      'the assignment',
      async () => (await ask('GET', `${instance}/assignments`)).json.partitions.length === 2,
    )
  }
  const actions = {
    async write() {
      const records = Array.from({ length: 1 + random.below(4) }, () => ({ value: 1, partition: random.below(2) }))
      for (const { partition, offset } of (await ask('POST', '/topics/t', { records })).json.offsets)
        ends[partition] = offset + 1
    },
    async poll() {
      const { json } = await ask('GET', `${instance}/records?timeout=30&max_bytes=${1 + random.below(9)}`)
      for (const { partition, offset } of json)
        if (offset !== positions[partition]++)
          throw new Error(`got ${partition}@${offset}, but expected ${positions[partition] - 1}`)
    },
    async abandon() {
      const socket = connect(port, '127.0.0.1').resume()
      socket.write(`GET ${instance}/records HTTP/1.1\r\nHost: localhost\r\n\r\n`)
      await (random.below(2) === 0 ? actions.write() : setTimeout(random.below(20)))
      await once(socket.end(), 'close')
      await actions.write()
    },
    async seek() {
      const partition = random.below(2)
      const offset = (positions[partition] = Math.max(0, positions[partition] - random.below(5)))
      t.equal(
        (await ask('POST', `${instance}/positions`, { offsets: [{ topic: 't', partition, offset }] })).status,
        204,
      )
    },
    async replace() {
      await until('the commit', async () => (await ask('POST', `${instance}/offsets`)).status === 200)
      await ask('DELETE', instance)
      await open()
    },
  }
  await open()
  for (let step = 1; step <= rounds(90); step++) {
    const killed = step % 30 === 15 ? 1 + random.below(3) : undefined
    if (killed !== undefined) await cluster.chaos('kill', String(killed))
    await actions[
      killed ? 'abandon' : random.pick(['write', 'poll', 'poll', 'poll', 'abandon', 'abandon', 'seek', 'replace'])
    ]()
    if (killed !== undefined) await cluster.chaos('start', String(killed))
  }
  await until('all records are delivered', async () => (await actions.poll(), positions.join() === ends.join()))
  t.equal(positions.join(), ends.join(), `all ${ends[0] + ends[1]} records were delivered`)
  await ask('DELETE', instance)
})
