/** The kernel drops a connection attempt that exceeds the backlog, and the client retries only after seconds. */
import { once } from 'node:events'
import { connect } from 'node:net'
import t from 'tap'
import { removeFolder, startNodeProcess } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

const skip = process.platform !== 'linux' && 'other systems limit the backlog to fewer connections'

t.test('800 clients can connect while a node is too busy to accept them', { skip }, async (t) => {
  const node = await startNodeProcess()
  process.kill(node.pid, 'SIGSTOP')
  const sockets = Array.from({ length: 800 }, () => connect(node.port, '127.0.0.1'))
  t.teardown(async () => {
    for (const socket of sockets) socket.destroy()
    await node.kill()
    await removeFolder(node.dataDir)
  })
  let connected = 0
  for (const socket of sockets) void once(socket, 'connect').then(() => connected++)
  await t.resolves(until('all clients are connected', () => connected === sockets.length))
})
