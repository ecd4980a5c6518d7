/** Connection limits from the config file and from dynamic configs, and a node with a low file descriptor limit. */
import { connect, type Socket } from 'node:net'
import t, { type Test } from 'tap'
import { maxClientSockets } from '../../../../lib/io/socket-budget.ts'
import { errorCode } from '../../../../lib/common/errors.ts'
import { apiVersions } from '../../../../lib/protocol/schemas/18-api-versions.ts'
import { incrementalAlterConfigs } from '../../../../lib/protocol/schemas/44-incremental-alter-configs.ts'
import { assertExcludes, assertMatch, assertRejects } from '../../../support/assertions.ts'
import { testNode } from '../../server/node.ts'
import { startChild } from '../../../support/children.ts'
import { freePort } from '../../../../lib/tools/local-cluster/port-search.ts'
import { nodeArguments, program, removeFolder, samsa, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'
import { Wire } from '../../../support/wire.ts'

/**
 * Opens 6 connections and waits until `answered` of them are served or closed. Returns how many are served, closed and
 * waiting.
 */
async function outcomes(port: number, answered = 6): Promise<string> {
  const wires = await Promise.all(Array.from({ length: 6 }, () => Wire.open(port)))
  const results = { served: 0, closed: 0 }
  for (const wire of wires)
    wire.request(apiVersions, 0, {}).then(
      () => results.served++,
      () => results.closed++,
    )
  await until(`${answered} are served or closed`, () => results.served + results.closed >= answered)
  if (answered < 6) await new Promise((resolve) => setTimeout(resolve, 300))
  const text = `${results.served} served, ${results.closed} closed, ${6 - results.served - results.closed} wait`
  for (const wire of wires) wire.close()
  return text
}

t.test('applies connection limits from static, cluster-wide and per-broker configs', async (t) => {
  const node = await testNode(t, { 'max.connections.per.ip': '4' })
  t.equal(await outcomes(node.port), '4 served, 2 closed, 0 wait')

  const set = async (resourceName: string, configs: Readonly<Record<string, string | null>>): Promise<number> => {
    const wire = await until('a connection that is served', async () => {
      const opened = await Wire.open(node.port)
      return opened.request(apiVersions, 0, {}).then(
        () => opened,
        () => undefined,
      )
    })
    const { responses } = await wire.request(incrementalAlterConfigs, 1, {
      resources: [
        {
          resourceType: 4,
          resourceName,
          configs: Object.entries(configs).map(([name, value]) => ({
            name,
            configOperation: value === null ? 1 : 0,
            value,
          })),
        },
      ],
      validateOnly: false,
    })
    wire.close()
    await wire.closed
    return responses[0]?.errorCode ?? -1
  }
  t.equal(await set('', { 'max.connections.per.ip': '3' }), 0)
  t.equal(await outcomes(node.port), '3 served, 3 closed, 0 wait')
  t.equal(await set('1', { 'max.connections.per.ip': '5' }), 0)
  t.equal(await outcomes(node.port), '5 served, 1 closed, 0 wait')
  t.equal(await set('1', { 'max.connections.per.ip.overrides': 'localhost:2,[0:0::1]:1' }), 0)
  await until('the host name is resolved', async () => (await outcomes(node.port)) === '2 served, 4 closed, 0 wait')
  t.equal(await set('1', { 'max.connections.per.ip': null, 'max.connections.per.ip.overrides': null }), 0)
  t.equal(await set('', { 'max.connections.per.ip': null, 'max.connections': '2' }), 0)
  t.equal(await outcomes(node.port, 2), '2 served, 0 closed, 4 wait')
  t.equal(await set('', { 'max.connections': null, 'max.connection.creation.rate': '1' }), 0)
  const begun = performance.now()
  assertMatch(t, await outcomes(node.port, 3), /, 0 closed,/)
  // The first two connections may arrive at the end of one second and the start of the next.
  t.ok(performance.now() - begun >= 1000, 'the third connection is delayed by the rate limit')

  const invalid = errorCode('INVALID_CONFIG')
  t.equal(await set('', { 'max.connections.per.ip': '0' }), invalid, 'nobody could connect to change it back')
  t.equal(await set('', { 'max.connections': '0' }), invalid)
  t.equal(await set('', { 'max.connections.per.ip.overrides': '10.0.0.1' }), invalid)
  await testNode(t, { 'max.connections.per.ip': '0', 'max.connections.per.ip.overrides': '127.0.0.1:5' })
  await assertRejects(t, async () => testNode(t, { 'max.connections.per.ip': '0' }), /can be 0 only if/)
})

const skip = process.platform === 'win32' && 'no limit on open files'
t.test(
  "idle clients cannot exhaust a node's file descriptors, and are evicted for new clients",
  { skip },
  async (t) => {
    const dataDir = await temporaryFolder()
    t.teardown(() => removeFolder(dataDir))
    const port = await freePort()
    const words = [process.execPath, program, ...nodeArguments(dataDir, port)]
    const node = await startChild('/bin/sh', ['-c', 'ulimit -n 300 && exec "$0" "$@"', ...words])
    t.teardown(() => node.process.kill('SIGKILL'))
    await until('the node is ready', () => node.stdout().includes('node is ready'))
    const limit = maxClientSockets(300)
    const idle = await idleClients(t, port, 320)
    await until(
      'those above the limit are closed',
      () => idle.filter(({ destroyed }) => destroyed).length >= 320 - limit,
    )
    // Clients are evicted once they have been idle for 5 s. Until then, the command retries.
    const bootstrap = ['--bootstrap', `127.0.0.1:${port}`, '--timeout', '60']
    assertMatch(t, await samsa(['topic', 'create', 'orders', '--partitions', '20', ...bootstrap]), { code: 0 })
    assertMatch(t, await samsa(['produce', 'orders', ...bootstrap], { input: 'a\n'.repeat(1000) }), { code: 0 })
    assertExcludes(t, node.stdout(), /EMFILE|Too many open files/i)
    t.ok(idle.filter(({ destroyed }) => !destroyed).length >= limit - 10, 'only a few were evicted')
    node.process.kill('SIGTERM')
    t.strictSame(await node.ended, { code: 0, signal: null })
  },
)

/** Connect sequentially: a full backlog would drop connections without the clients noticing. */
async function idleClients(t: Test, port: number, count: number): Promise<readonly Socket[]> {
  const sockets: Socket[] = []
  t.teardown(() => sockets.forEach((socket) => socket.destroy()))
  while (sockets.length < count) {
    const socket = connect({ host: '127.0.0.1', port }).resume()
    sockets.push(socket)
    await new Promise<void>((done) => socket.on('error', () => done()).on('connect', done))
  }
  return sockets
}
