/** The watchdog that disconnects clients while the event loop is stuck in a call to the disk. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import tls from 'node:tls'
import t from 'tap'
import { isLinux } from '../../lib/platform/system.ts'
import { describeHealth } from '../../lib/protocol/schemas/10011-describe-health.ts'
import { temporaryDirectory } from '../storage/stores.ts'
import { Authority } from '../support/certificates.ts'
import { startChild } from '../support/children.ts'
import { startCluster } from '../support/cluster-processes.ts'
import { until } from '../support/waiting.ts'

const skip = !isLinux && 'the watchdog needs Linux'

/** Resolves with whether the server responds, instead of closing the connection. */
function echoes(socket): Promise<boolean> {
  if (socket.destroyed) return Promise.resolve(false)
  socket.on('error', () => undefined).write('x')
  return new Promise((resolve) => socket.once('data', () => resolve(true)).once('close', () => resolve(false)))
}

t.test('only a blocked call disconnects clients, and the process then serves new ones', { skip }, async (t) => {
  const folder = temporaryDirectory()
  const fifo = join(folder, 'fifo')
  execFileSync('mkfifo', [fifo])
  const keystore = await (await Authority.create(folder)).sign('/CN=node', 'node')
  const child = await startChild(process.execPath, ['dist-test/platform/watchdog.fixture.js', fifo, keystore])
  t.teardown(() => child.process.kill('SIGKILL'))
  const [plain, secure] = JSON.parse((await once(child.process.stdout, 'data')).join())
  const open = (port) =>
    port === secure ? tls.connect(port, '127.0.0.1', { rejectUnauthorized: false }) : connect(port, '127.0.0.1')
  /** Runs a command, and returns the output of the fixture. */
  const during = async (command, meanwhile = async () => {}) => {
    const from = child.stdout().length
    child.process.stdin.write(`${command}\n`)
    await meanwhile()
    await until(`${command} ends`, () => child.stdout().slice(from).endsWith('ended\n'))
    return child.stdout().slice(from)
  }
  for (const count of [3000, 2]) {
    const clients = []
    while (clients.length < count) {
      clients.push(open(clients.length % 100 === 0 ? secure : plain))
      if (!(await echoes(clients.at(-1)))) throw new Error('a new client was disconnected')
    }
    const output = await during('block', async () => {
      await until('all clients are disconnected', () => clients.every(({ destroyed }) => destroyed))
      t.strictSame(await Promise.all([plain, secure].map(open).map(echoes)), [false, false], 'new clients are reset')
      await writeFile(fifo, 'x')
    })
    t.equal(output, 'resumed\nblock ended\n')
    const children = () => execFileSync('ps', ['-e', '-o', 'ppid='], { encoding: 'utf8' }).split('\n').map(Number)
    await until('the helper process has exited', () => !children().includes(child.pid))
  }
  const clients = [open(plain), open(secure)]
  t.equal(await during('compute'), 'compute ended\n')
  const output = await during('pause', async () => {
    await until('the process is stopped', () => readFileSync(`/proc/${child.pid}/stat`, 'utf8').includes(') T '))
    await sleep(1000)
    child.process.kill('SIGCONT')
  })
  t.equal(output, 'pause ended\n')
  t.strictSame(await Promise.all(clients.map(echoes)), [true, true])
})

t.test('a broker has a watchdog only if another broker uses another file system', { skip }, async (t) => {
  const elsewhere = mkdtempSync('/dev/shm/samsa-test-')
  t.teardown(() => rmSync(elsewhere, { recursive: true }))
  const moved = { 'log.dirs': elsewhere, 'samsa.disk.reserve.bytes': '0', 'samsa.disk.watchdog.enable': 'false' }
  for (const [second, expected] of [
    [{}, [false, false]],
    [moved, [true, false]],
  ]) {
    const cluster = await startCluster({
      roles: ['broker,controller', 'broker'],
      setOf: (id) => (id === 2 ? second : {}),
    })
    for (const node of cluster.nodes)
      await until('the peer has responded to a ping', async () => {
        const { peers } = await (await node.wire()).request(describeHealth, 0, {})
        return peers[0]?.roundTripMs >= 0
      })
    for (const node of cluster.nodes.toReversed()) await node.stop()
    t.strictSame(
      cluster.nodes.map(({ log }) => log.includes('the disk watchdog has started')),
      expected,
    )
    await cluster.end()
  }
})
