/** A flood of TLS handshakes leaves time for other clients. */
import { readFileSync } from 'node:fs'
import { createServer, type AddressInfo, type Socket } from 'node:net'
import { connect } from 'node:tls'
import t from 'tap'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { TlsAcceptor } from '../../../lib/node/tls/acceptor.ts'
import { Authority, withoutOpenssl } from '../../support/certificates.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'

const flood = 30

t.test('TLS handshakes start one at a time', { skip: withoutOpenssl }, async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const authority = await Authority.create(folder)
  const own = readFileSync(await authority.sign('/CN=node', 'node'))
  const keys = { key: own, cert: own }
  const acceptor = new TlsAcceptor(
    { keys: () => keys, clientCertificate: 'none', principalOf: () => undefined },
    { clock: systemClock, logger: silentLogger },
  )
  const accepted: Socket[] = []
  const server = createServer((socket) => void accepted.push(socket))
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  const ca = readFileSync(authority.path)
  let secured = 0
  const clients = Array.from({ length: flood }, () =>
    connect({ port, host: '127.0.0.1', ca }, () => void secured++).on('error', () => undefined),
  )
  t.teardown(() => {
    server.close()
    for (const socket of [...clients, ...accepted]) socket.destroy()
  })
  await until('all have said hello', () => accepted.filter((each) => each.readableLength > 0).length === flood)

  for (const socket of accepted) acceptor.accept(socket, () => undefined)
  let most = 0
  for (let before = 0; secured < flood; before = secured) {
    await new Promise(setImmediate)
    most = Math.max(most, secured - before)
  }
  t.ok(most < flood / 3, `${most} of ${flood} in one turn`)
})
