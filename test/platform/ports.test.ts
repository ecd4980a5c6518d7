/** Tests the detection of ports that are in use. */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import t from 'tap'
import { tryListen } from '../../lib/tools/local-cluster/port-search.ts'

t.test('a port on which another program listens on all addresses, as Docker does, is not free', async (t) => {
  const server = createServer((socket) => socket.destroy()).listen(0, '0.0.0.0')
  t.teardown(() => server.close())
  await once(server, 'listening')
  t.equal(await tryListen((server.address() as AddressInfo).port), 'EADDRINUSE')
})
