/**
 * Tests the parts of `samsa up` that need no processes: layouts, config files, voters, log lines, ports and locking.
 */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { join, resolve } from 'node:path'
import t from 'tap'
import {
  type ClusterState,
  type NodeState,
  readState,
  requireNode,
  writeState,
} from '../../../lib/tools/local-cluster/cluster-state.ts'
import { withClientPort } from '../../../lib/tools/local-cluster/client-port.ts'
import { planCluster, planAdditions } from '../../../lib/tools/local-cluster/cluster-layout.ts'
import { updateState, lockPath, withDirectoryLock } from '../../../lib/tools/local-cluster/directory-lock.ts'
import { parseLine, prettyLine } from '../../../lib/tools/cli/logs/log-lines.ts'
import {
  rejectReservedKeys,
  initialVotersText,
  parseInitialVoters,
  parseVoter,
  propertiesOf,
  validateConfigs,
} from '../../../lib/tools/local-cluster/node-config.ts'
import { hostListeners, ownAddresses } from '../../../lib/tools/local-cluster/host-listeners.ts'
import { dirFlag } from '../../../lib/tools/local-cluster/cluster-files.ts'
import { findFreePorts, PortSearch } from '../../../lib/tools/local-cluster/port-search.ts'
import { activeController } from '../../../lib/tools/local-cluster/node-targets.ts'
import { cutOff, fittingTable } from '../../../lib/tools/cli/shared/output.ts'
import { auditConfig } from '../../../lib/config/audit.ts'
import { parseProperties } from '../../../lib/config/parse.ts'
import { resolveConfig } from '../../../lib/config/resolve.ts'
import { assertMatch, assertRejects, assertThrows, containing } from '../../support/assertions.ts'
import { startChild } from '../../support/children.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'

const directories = ['AAAAAAAAAAAAAAAAAAAAAQ', 'BBBBBBBBBBBBBBBBBBBBBQ', 'CCCCCCCCCCCCCCCCCCCCCQ'] as const

function node(id: number, change: Partial<NodeState> = {}): NodeState {
  return {
    id,
    host: '127.0.0.1',
    port: 9091 + id,
    peerPort: 10_091 + id,
    httpPort: null,
    pid: null,
    dataDir: `/data/node-${id}`,
    roles: ['broker', 'controller'],
    directoryId: directories[id - 1] ?? null,
    votes: id <= 3,
    wasReady: false,
    stopped: false,
    startedAt: null,
    ...change,
  }
}

t.test('--dir is quoted for the shell', async (t) => {
  const quoted = process.platform === 'win32' ? ['"a b"', `"it's"`] : ["'a b'", String.raw`'it'\''s'`]
  const words = [resolve('/tmp/a-1'), ...quoted]
  t.strictSame(['.samsa', '/tmp/a-1', 'a b', "it's"].map(dirFlag), ['', ...words.map((word) => ` --dir ${word}`)])
})

function cluster(dir: string, nodes: readonly NodeState[], settings: readonly string[] = []): ClusterState {
  return {
    version: 2,
    bootstrap: '127.0.0.1:9092',
    dir,
    clusterId: 'DDDDDDDDDDDDDDDDDDDDDQ',
    nodes,
    settings,
    folder: { path: dir, id: null },
  }
}

t.test('assigns roles and initial voters to the nodes of a new cluster', (t) => {
  const shape = (nodes: number, controllers?: number) =>
    planCluster(nodes, controllers)
      .map(({ id, roles, firstVoter }) => `${id}${roles.map((role) => role[0]).join('')}${firstVoter ? '*' : ''}`)
      .join(' ')
  t.equal(shape(1), '1bc*')
  t.equal(shape(2), '1bc* 2bc', 'two voters survive no failure, so there is one')
  t.equal(shape(3), '1bc* 2bc* 3bc*')
  t.equal(shape(5), '1bc* 2bc* 3bc* 4bc 5bc')
  t.equal(shape(2, 3), '1b 2b 3c* 4c* 5c*')
  t.strictSame(
    planAdditions(3, 2, false).map(({ id, roles, firstVoter }) => [id, roles.join(), firstVoter]),
    [
      [4, 'broker,controller', false],
      [5, 'broker,controller', false],
    ],
  )
  t.strictSame(
    planAdditions(5, 1, true).map(({ id, roles }) => [id, roles.join()]),
    [[6, 'broker']],
  )
  t.end()
})

t.test('--port changes the client port in both listeners and advertised.listeners', (t) => {
  const moved = (text: string): Readonly<Record<string, string>> =>
    Object.fromEntries(
      [...withClientPort(parseProperties('f', text).entries, 5)].map(([key, { value }]) => [key, value]),
    )
  t.strictSame(moved(''), { listeners: 'PLAINTEXT://127.0.0.1:5' })
  t.strictSame(
    moved(
      'listeners=CONTROLLER://:9093, PLAINTEXT://[::1]:9092,LAN://:9094\nadvertised.listeners=plaintext://h:9092,LAN://h:9094',
    ),
    {
      listeners: 'CONTROLLER://:9093,PLAINTEXT://[::1]:5,LAN://:9094',
      'advertised.listeners': 'plaintext://h:5,LAN://h:9094',
    },
  )
  t.strictSame(
    moved('listeners=PLAINTEXT://:9092\nadvertised.listeners=PLAINTEXT://h:19092'),
    { listeners: 'PLAINTEXT://:5', 'advertised.listeners': 'PLAINTEXT://h:19092' },
    'a mapped port stays',
  )
  t.end()
})

t.test('generates a valid properties file for each node', (t) => {
  const state = cluster(
    '/c',
    [
      node(1),
      node(2, { dataDir: '/a, b #=\\t/node-2' }),
      node(3),
      node(4),
      node(5, { port: null, roles: ['controller'] }),
    ],
    ['num.partitions=6', 'broker.rack= a\\b', 'chaos.enabled=false'],
  )
  const read = (index: number) => {
    const one = state.nodes[index]
    if (one === undefined) throw new Error('no such node')
    const { entries, problems } = parseProperties('node.properties', propertiesOf(state, one))
    t.strictSame(problems, [])
    return Object.fromEntries([...entries].map(([key, { value }]) => [key, value]))
  }
  t.strictSame(read(1), {
    'node.id': '2',
    'process.roles': 'broker,controller',
    listeners: 'PLAINTEXT://127.0.0.1:9093,CONTROLLER://127.0.0.1:10093',
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.bootstrap.servers': '127.0.0.1:10092,127.0.0.1:10093,127.0.0.1:10094',
    'controller.quorum.auto.join.enable': 'true',
    'cluster.id': 'DDDDDDDDDDDDDDDDDDDDDQ',
    'log.dir': '/a, b #=\\t/node-2',
    'default.replication.factor': '3',
    'min.insync.replicas': '2',
    'offsets.topic.replication.factor': '3',
    'transaction.state.log.replication.factor': '3',
    'transaction.state.log.min.isr': '2',
    'group.initial.rebalance.delay.ms': '250',
    'chaos.enabled': 'false',
    'num.partitions': '6',
    'broker.rack': ' a\\b',
  })
  assertMatch(t, read(3), { 'controller.quorum.auto.join.enable': 'false' }, 'an observer does not become a voter')
  const two = { ...state, nodes: state.nodes.slice(0, 2) }
  assertMatch(
    t,
    propertiesOf(two, node(1)),
    /default.replication.factor=2\nmin.insync.replicas=1\n/,
    'with two brokers, either may be down',
  )
  assertMatch(t, read(4), { listeners: 'CONTROLLER://127.0.0.1:10096', 'process.roles': 'controller' })
  const entries = parseProperties('node.properties', propertiesOf({ ...state, settings: [] }, node(1))).entries
  t.equal(resolveConfig(entries)['node.id'], 1, 'the config is valid')
  assertThrows(
    t,
    () =>
      rejectReservedKeys([
        ['num.partitions', '1'],
        ['node.id', '7'],
      ]),
    { exitCode: 2, message: /node.id is managed by Samsa/ },
  )
  t.end()
})

t.test('--host adds listeners for clients on other machines', async (t) => {
  const address = { address: '192.0.2.7', family: 'IPv4', internal: false, netmask: '', mac: '', cidr: null } as const
  const interfaces = { lo: [{ ...address, address: '127.0.0.1', internal: true }], eth0: [address], eth1: undefined }
  t.strictSame(ownAddresses(interfaces), ['192.0.2.7'])
  for (const host of [undefined, '127.0.0.1', 'localhost']) t.strictSame(hostListeners(host, 9092), [])
  const state = { ...cluster('/c', [node(1), node(2)]), host: '127.0.0.2' }
  const { entries } = parseProperties('node.properties', propertiesOf(state, node(2)))
  assertMatch(
    t,
    entries.get('listeners')?.value,
    containing('PLAINTEXT://127.0.0.1:9093,HOST://127.0.0.2:9093,CONTROLLER://'),
  )
  t.strictSame(auditConfig(resolveConfig(entries)), { refused: [], ignored: [] })
  await assertRejects(t, validateConfigs({ ...state, settings: ['advertised.listeners=PLAINTEXT://h:1'] }), {
    exitCode: 2,
    message: /clients of all 2 brokers to the same address/,
    advice: /--host/,
  })
})

t.test('drops table columns and truncates lines on a narrow terminal', async (t) => {
  const fit = (width: number) => fittingTable(['B', 'A'], ['A', 'B', 'LAST'], [[1, 'two', 'three']], width).split('\n')
  t.strictSame(fit(13), ['A  B    LAST', '1  two  three'])
  t.strictSame(fit(12), ['A  LAST', '1  three'])
  t.strictSame(fit(1), ['LAST', 'three'])
  t.strictSame(
    ['abc', 'abcd'].map((line) => cutOff(line, 3)),
    ['abc', 'ab…'],
  )
})

t.test('formats and parses --initial-voters', (t) => {
  const text = initialVotersText(cluster('/c', [node(1), node(2), node(3), node(4)]))
  t.equal(
    text,
    `1@127.0.0.1:10092:${directories[0]},2@127.0.0.1:10093:${directories[1]},3@127.0.0.1:10094:${directories[2]}`,
  )
  t.strictSame(
    parseInitialVoters(text),
    [1, 2, 3].map((id) => ({ id, directoryId: directories[id - 1], address: `127.0.0.1:${10_091 + id}` })),
  )
  assertMatch(t, parseVoter(`7@[::1]:9093:${directories[0]}`), { id: 7, address: { host: '::1', port: 9093 } })
  for (const wrong of [
    '',
    '1',
    '1@a:b:c',
    `1@h:0:${directories[0]}`,
    `1@h:70000:${directories[0]}`,
    `99999999999@h:1:${directories[0]}`,
    '1@h:1:short',
    `x@h:1:${directories[0]}`,
  ])
    t.equal(parseVoter(wrong), undefined, wrong)
  assertThrows(t, () => parseInitialVoters(`${text},2@h:1:${directories[0]}`), {
    exitCode: 2,
    message: /lists node 2 twice/,
  })
  assertThrows(t, () => parseInitialVoters(`${text},nonsense`), {
    exitCode: 2,
    message: /"nonsense" in --initial-voters is not a valid voter/,
  })
  t.end()
})

t.test('parses and formats log lines', (t) => {
  const line = parseLine(
    JSON.stringify({ level: 40, time: '2026-01-31T12:00:00.250Z', nodeId: 2, peer: 3, msg: 'gone' }),
    7,
  )
  t.equal(line.time, Date.UTC(2026, 0, 31, 12, 0, 0, 250))
  assertMatch(t, prettyLine(line, 2), /^\d\d:\d\d:00\.250 node 2 warn {2}gone peer=3$/)
  assertMatch(
    t,
    prettyLine(parseLine('{"level":50,"time":1,"msg":"x","err":{"stack":"Error: y\\n  at z"}}', 0), 1),
    /error x\n +Error: y\n +at z$/,
  )
  const forged = JSON.stringify({ level: 30, time: 1, msg: 'denied a\nallowed', group: 'a\r\nb' })
  assertMatch(t, prettyLine(parseLine(forged, 0), 1), /info {2}denied a\\nallowed group=a\\u000d\\nb$/)
  t.strictSame(
    parseLine('samsa: no', 7),
    { time: 7, text: 'samsa: no' },
    'a line without a time inherits the time of the previous line',
  )
  assertMatch(
    t,
    prettyLine(parseLine('{"level":30,', 7), 1),
    /^ {12} node 1 \{"level":30,$/,
    'an incomplete line stays as it is',
  )
  t.end()
})

t.test('reports the owner of a port that is in use, and never assigns a port twice', async (t) => {
  const server = createServer()
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  t.teardown(() => server.close())
  const address = server.address()
  const used = typeof address === 'object' && address !== null ? address.port : 0
  const search = new PortSearch()
  await assertRejects(t, search.take(used, 2, 'peer'), {
    exitCode: 6,
    message: new RegExp(
      `^peer port ${used} of node 2 is in use by ${process.platform === 'linux' ? `pid ${process.pid} ` : ''}`,
    ),
  })
  const near = await search.takeNear(used)
  t.not(near, used)
  await assertRejects(t, search.take(near, 3, 'client'), /is in use by/, 'another node has it')
  t.not(await search.takeNear(near), near)
  const row = await findFreePorts(used, 3)
  t.ok(row !== undefined && row !== used)
})

t.test('concurrent searches in different processes never return the same port', async (t) => {
  const fixture = resolve('dist-test/tools/local-cluster/port-search.fixture.js')
  const searches = await Promise.all([1, 2, 3].map(() => startChild(process.execPath, [fixture])))
  t.teardown(() => searches.forEach((search) => search.process.stdin.end()))
  await until('all searches have finished', () => searches.every((search) => search.stdout().endsWith('\n')))
  t.equal(new Set(searches.flatMap((search) => JSON.parse(search.stdout()))).size, 3 * 60)
  const [reserved] = JSON.parse(searches[0].stdout())
  t.not(await findFreePorts(reserved, 1), reserved, 'a new client port avoids a reserved port')
  t.not(await new PortSearch().takeNear(reserved), reserved, 'a new peer or HTTP port avoids a reserved port')
  t.equal(await new PortSearch().takeAgain(reserved), reserved, 'a restarted node keeps its port')
})

t.test('concurrent changes to the state file are serialized, and none is lost', async (t) => {
  const dir = await temporaryFolder()
  t.teardown(() => removeFolder(dir))
  t.equal(await readState(dir), undefined)
  await writeState(cluster(dir, [node(1), node(2)]))
  // Without the lock, some of these changes would be lost.
  await Promise.all(
    Array.from({ length: 8 }, () => updateState(dir, (state) => ({ ...state, settings: [...state.settings, 'x=1'] }))),
  )
  t.equal((await readState(dir))?.settings.length, 8)
  await writeFile(lockPath(dir), '999999999')
  t.equal(await withDirectoryLock(dir, () => Promise.resolve('done')), 'done', 'a lock without a process is ignored')
  await assertRejects(t, readFile(lockPath(dir)), { code: 'ENOENT' })
  await writeFile(join(dir, 'cluster.json'), '{"version":1,"nodes":[]}')
  await assertRejects(t, readState(dir), { exitCode: 1, message: /is not a valid cluster state/ })
  await mkdir(join(dir, 'sub'))
  await updateState(join(dir, 'sub'), () => {
    throw new Error('there is nothing to change')
  })
})

t.test('explains why it cannot find a node or the controller', async (t) => {
  const state = cluster('/c', [node(1), node(2), node(3)])
  await assertRejects(t, activeController(state, 1000), { exitCode: 3, message: /knows an active controller/ })
  assertThrows(t, () => requireNode(state, 7), {
    exitCode: 5,
    message: 'there is no node 7 in /c: its nodes are 1, 2, 3.',
  })
  assertThrows(t, () => requireNode(state, 0), /there is no node 0/)
})
