/** Unauthenticated connections compete for slots only with each other. */
import t from 'tap'
import { silentLogger } from '../../../../lib/node/start/process/logger.ts'
import { systemClock } from '../../../../lib/common/system-deps.ts'
import { UnauthenticatedConnections } from '../../../../lib/node/server/network/unauthenticated-connections.ts'
import { RemoteSocket } from '../../../support/remote-socket.ts'

t.test('a flood from one address does not lock out other addresses', async (t) => {
  const pending = new UnauthenticatedConnections(10, 10_000, { clock: systemClock, logger: silentLogger })
  const slow = new RemoteSocket('10.0.0.2')
  const flood = Array.from({ length: 30 }, () => new RemoteSocket('10.0.0.1'))
  for (const socket of [slow, ...flood]) pending.add(socket)
  t.notOk(slow.destroyed)
  t.strictSame(
    flood.map(({ destroyed }) => destroyed),
    flood.map((_, i) => i < 21),
    'the oldest connections of the flood are closed',
  )
  for (const socket of [slow, ...flood]) socket.destroy()
})
