/** Health checks, scaling and settings, on clusters of real processes that run from config files. */
import { randomBytes } from 'node:crypto'
import t, { type Test } from 'tap'
import { metadata } from '../../lib/protocol/schemas/03-metadata.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { assertMatch, containing } from '../support/assertions.ts'
import { stdoutOf } from '../support/children.ts'
import { type ClusterProcesses, startCluster } from '../support/cluster-processes.ts'
import { runCommand, untilCauseIsNamed } from '../support/commands.ts'
import { until } from '../support/waiting.ts'

/** Returns functions that run commands against the first broker. */
function commandsFor(cluster: ClusterProcesses) {
  const env = { SAMSA_BOOTSTRAP: `127.0.0.1:${cluster.node(1).port}` }
  const run = (line: string, input = '') => runCommand(line.split(' '), { env, input, cwd: cluster.folder })
  const ok = async (line: string, input = ''): Promise<string> => stdoutOf(`samsa ${line}`, await run(line, input))
  const json = async (line: string) => JSON.parse((await run(`${line} --json`)).stdout)
  const healthy = () => until('the cluster is healthy', async () => (await run('status')).code === 0)
  return { run, ok, json, healthy }
}

async function started(t: Test, options: Parameters<typeof startCluster>[0]) {
  const cluster = await startCluster(options)
  t.teardown(() => cluster.end())
  return { cluster, ...commandsFor(cluster) }
}

t.test('the restart checks wait for replicas and voters, and a lost quorum is never shown as healthy', async (t) => {
  const httpPorts = [await freePort(), await freePort(), await freePort()]
  const { cluster, run, ok, json, healthy } = await started(t, {
    set: { 'min.insync.replicas': '2' },
    setOf: (id) => ({ 'samsa.http.listener': `http://127.0.0.1:${httpPorts[id - 1]}` }),
  })
  const get = async (id: number, path: string) => {
    const response = await fetch(`http://127.0.0.1:${httpPorts[id - 1]}${path}`)
    return { code: response.status, ...((await response.json()) as { reason?: string }) }
  }
  await ok('topic create orders --partitions 1 -r 3 -c follower.replication.throttled.replicas=*')
  await ok('config set cluster follower.replication.throttled.rate=1')
  await healthy()
  t.equal(await ok('cluster safe-to-stop 2 --wait 60'), 'It is safe to stop node 2.\n')
  t.equal((await run('cluster safe-to-stop 9')).code, 5)

  await cluster.node(2).stop()
  assertMatch(t, await get(3, '/safe-to-stop'), { code: 503, reason: /^The quorum would lose its majority/ })
  t.equal((await run('status')).code, 3)
  assertMatch(t, await run('cluster rebalance'), { code: 6, stderr: containing('while node 2 is down') })
  assertMatch(t, await json('quorum describe'), { toleratedFailures: 0 })
  await ok('produce orders', `${'x'.repeat(100_000)}\n`.repeat(100))

  await cluster.node(2).start()
  await until('only the replica is behind', async () => (await run('status')).code === 1)
  t.equal((await get(2, '/ready')).code, 200)
  assertMatch(t, await get(2, '/in-sync'), { code: 503, reason: '1 replica of this node is not in sync.' })
  assertMatch(t, await ok('cluster describe'), /^ +2 .* catching up$/m)
  const tooFew = 'would have too few in-sync replicas until the replicas on node 2 are in sync.'
  assertMatch(t, await get(3, '/safe-to-stop'), { code: 503, reason: containing(`1 partition ${tooFew}`) })
  assertMatch(t, await run('cluster safe-to-stop 3'), { code: 1, stdout: containing(`(orders/0) ${tooFew}`) })

  await ok('config unset cluster follower.replication.throttled.rate')
  await until('node 2 is in sync', async () => (await get(2, '/in-sync')).code === 200)
  await until('node 3 can stop', async () => (await get(3, '/safe-to-stop')).code === 200)

  await Promise.all([cluster.node(2).kill(), cluster.node(3).kill()])
  assertMatch(t, await json('status'), { healthy: false })
  // The status below also lacks a leader if its short timeout expires.
  await until('node 1 has lost the leader', () => cluster.node(1).hasLostQuorumLeader)
  await until('the quorum has no leader', async () => (await json('status --timeout 1')).quorum === null)
  assertMatch(
    t,
    await untilCauseIsNamed(/no active controller/, (seconds) => run(`cluster describe --timeout ${seconds}`)),
    { code: 3, stdout: '', stderr: /no active controller/ },
  )
  t.equal((await get(1, '/safe-to-stop')).code, 503)
})

t.test('a cluster shrinks with decommission and grows with rebalance', async (t) => {
  const { cluster, run, ok, json, healthy } = await started(t, {
    roles: Array.from({ length: 4 }, () => 'broker,controller'),
  })
  const brokersOf = async (topic: string): Promise<number[]> => {
    const { topics } = await cluster.node(1).metadata()
    const partitions = topics.find(({ name }) => name === topic)?.partitions ?? []
    return [...new Set(partitions.flatMap(({ replicaNodes }) => replicaNodes))].sort((a, b) => a - b)
  }
  const voters = async (): Promise<number[]> => (await json('status')).quorum.voters
  await ok('topic create orders --partitions 12 -r 2')
  const written: string[] = []
  for (let partition = 0; partition < 6; partition++) {
    const value = randomBytes(100_000 + 100_000 * partition).toString('base64')
    await ok(`produce orders --partition ${partition}`, `${value}\n`)
    written.push(value)
  }
  await healthy()
  assertMatch(t, await run('cluster decommission 1 2 3 4'), { code: 6, stderr: /the quorum would have no voter/ })
  assertMatch(t, await run('cluster decommission 2 3 4'), { code: 1, stderr: /has 2 replicas, but only 1 broker/ })
  await ok('cluster decommission 4 --dry-run')
  t.strictSame(
    [await brokersOf('orders'), await voters()],
    [
      [1, 2, 3, 4],
      [1, 2, 3, 4],
    ],
    'nothing has changed yet',
  )

  t.strictSame(await json('cluster decommission 4'), { removedVoters: [4], unregistered: [], running: [4] })
  await ok('topic create later --partitions 8 -r 2')
  t.strictSame(
    [await brokersOf('orders'), await brokersOf('later')],
    [
      [1, 2, 3],
      [1, 2, 3],
    ],
    'node 4 gets no new replicas',
  )
  await cluster.node(4).stop()
  t.strictSame(await json('cluster decommission 4 --wait 60'), { removedVoters: [], unregistered: [4], running: [] })
  t.equal((await run('cluster decommission 4')).code, 5)

  await cluster.node(4).start()
  await until('node 4 declines to rejoin the voters', () => cluster.node(4).log.includes('stays an observer'))
  await healthy()
  t.strictSame(await voters(), [1, 2, 3])
  const { brokers } = (await json('cluster rebalance')) as { brokers: { replicas: number; sizeBytes: number }[] }
  t.strictSame(
    brokers.map(({ replicas }) => replicas),
    [10, 10, 10, 10],
  )
  const sizes = brokers.map(({ sizeBytes }) => sizeBytes)
  t.ok(Math.min(...sizes) > 0.8 * Math.max(...sizes), `the sizes are balanced: ${sizes.join(', ')}`)
  t.strictSame((await json('cluster rebalance')).partitions, [], 'a second rebalance moves nothing')
  const read = await ok('consume orders --from-beginning --max-messages 6')
  t.ok(read.trim().split('\n').sort().join() === written.sort().join(), 'all records are still there')
})

t.test('decommissioning a dead broker moves all replicas that have a leader, and none of another broker', async (t) => {
  const { cluster, run, ok, json, healthy } = await started(t, {
    roles: ['broker,controller', 'broker', 'broker', 'broker', 'broker'],
  })
  const partitionsOn = async (id: number, topic: string): Promise<number[]> => {
    const { topics } = await cluster.node(1).metadata()
    const partitions = topics.find(({ name }) => name === topic)?.partitions ?? []
    return partitions.flatMap(({ partitionIndex, replicaNodes }) => (replicaNodes.includes(id) ? partitionIndex : []))
  }
  await ok('topic create orders --partitions 10 -r 3')
  await ok('topic create solo --partitions 5 -r 1')
  await healthy()
  const [lost, restarting] = [await partitionsOn(5, 'solo'), await partitionsOn(2, 'orders')]
  await cluster.node(5).stop()
  await cluster.node(2).stop()
  assertMatch(t, await run('cluster decommission 5'), {
    code: 6,
    stderr: containing(`cannot move solo/${lost.join()}: there is no leader to copy the records from.`),
  })
  t.strictSame([await partitionsOn(5, 'orders'), await partitionsOn(2, 'orders')], [[], restarting])
  await ok('topic delete solo --yes')
  t.strictSame(await json('cluster decommission 5'), { removedVoters: [], unregistered: [5], running: [] })
})

t.test('dedicated brokers and a dedicated controller', async (t) => {
  const brokerSettings = {
    'num.partitions': '6',
    'default.replication.factor': '2',
    'min.insync.replicas': '2',
    'unclean.leader.election.enable': 'true',
  }
  const { cluster, run, ok, json } = await started(t, {
    roles: ['broker', 'broker', 'controller'],
    setOf: (id) => (id === 3 ? {} : brokerSettings),
  })
  const peer = (id: number): string => `127.0.0.1:${cluster.node(id).peerPort}`

  await t.test("new topics get the broker's defaults", async (t) => {
    await ok('topic create explicit')
    const wire = await cluster.node(1).wire()
    await wire.request(metadata, 4, { topics: [{ name: 'automatic' }], allowAutoTopicCreation: true })
    const { topics } = await cluster.node(1).metadata()
    t.strictSame(
      topics.map(({ name, partitions }) => `${name} ${partitions.length}×${partitions[0]?.replicaNodes.length}`).sort(),
      ['automatic 6×2', 'explicit 6×2'],
    )
  })

  await t.test('a dedicated broker warns about configs that take effect only on a controller', async (t) => {
    assertMatch(t, cluster.node(1).log, /\["unclean.leader.election.enable"\].*no effect on a dedicated broker/)
    assertMatch(t, cluster.node(1).log, containing('samsa config set cluster min.insync.replicas=2'))
    assertMatch(t, (await json('config describe broker 1 num.partitions unclean.leader.election.enable')).configs, [
      { name: 'num.partitions', note: undefined },
      { name: 'unclean.leader.election.enable', note: "only the active controller's value takes effect" },
    ])
  })

  await t.test('add-voter checks the address of the new voter', async (t) => {
    const { replicas } = (await json('quorum describe')) as { replicas: { id: number; directoryId: string }[] }
    const directory = replicas.find(({ id }) => id === 2)?.directoryId ?? ''
    for (const [address, reason] of [
      [`127.0.0.1:${await freePort()}`, 'no node responds at'],
      [peer(1), 'is the address of node 1, not of node 2'],
      [peer(2), 'node 2 is only a broker'],
    ] as const)
      assertMatch(t, await run(`quorum add-voter 2@${address}:${directory}`), { code: 1, stderr: containing(reason) })
  })

  await t.test('the quorum can be described through peer listeners', async (t) => {
    const describe = (id: number) => json(`quorum describe --bootstrap-controller ${peer(id)}`)
    assertMatch(t, await describe(1), { leaderId: 3 }, 'another node names the leader')
    await Promise.all([cluster.node(1).kill(), cluster.node(2).kill()])
    assertMatch(t, await describe(3), { leaderId: 3 }, 'no broker is needed')
  })
})
