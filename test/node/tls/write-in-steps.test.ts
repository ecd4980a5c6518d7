/** Large writes over a real TLS connection. */
import { createHash, randomFillSync } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { connect, createServer, type TLSSocket } from 'node:tls'
import t, { type Test } from 'tap'
import { writeInSteps } from '../../../lib/node/tls/write-in-steps.ts'
import { Authority, withoutOpenssl } from '../../support/certificates.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'

const megabyte = 1 << 20

async function connected(t: Test): Promise<{ readonly writer: TLSSocket; readonly reader: TLSSocket }> {
  const folder = await temporaryFolder()
  const authority = await Authority.create(folder)
  const own = readFileSync(await authority.sign('/CN=node', 'node'))
  const server = createServer({ key: own, cert: own })
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  const reader = connect({ port, host: '127.0.0.1', ca: readFileSync(authority.path) })
  const [writer] = (await once(server, 'secureConnection')) as [TLSSocket]
  writeInSteps(writer)
  t.teardown(async () => {
    for (const socket of [writer, reader]) socket.on('error', () => undefined).destroy()
    server.close()
    await removeFolder(folder)
  })
  return { writer, reader }
}

t.test('a large write does not block other work, and every byte arrives', { skip: withoutOpenssl }, async (t) => {
  const { writer, reader } = await connected(t)
  const [sent, received] = [createHash('sha1'), createHash('sha1')]
  reader.on('data', (chunk: Buffer) => received.update(chunk))
  let confirmed = 0
  // Like real responses, the data has small pieces between large ones, and some pieces are empty.
  const sizes = [32 * megabyte, 0, 7, 5, 147_456, 147_457, 1, 3 * megabyte + 1, 100]
  writer.cork()
  for (const size of sizes) {
    const piece = randomFillSync(Buffer.allocUnsafe(size))
    sent.update(piece)
    writer.write(piece, () => void confirmed++)
  }
  writer.uncork()
  let turns = 0
  while (confirmed < sizes.length) {
    await new Promise(setImmediate)
    turns++
  }
  t.ok(turns >= 30, `${turns} turns of the event loop`)
  const last = randomFillSync(Buffer.allocUnsafe(200_000))
  sent.update(last)
  writer.end(last)
  await once(reader, 'end')
  t.equal(received.digest('hex'), sent.digest('hex'))
})

t.test('a large write ends when the reader disconnects', { skip: withoutOpenssl }, async (t) => {
  const { writer, reader } = await connected(t)
  const failed = new Promise<Error | null | undefined>((done) => writer.write(Buffer.alloc(64 * megabyte), done))
  writer.on('error', () => undefined)
  await once(reader, 'data')
  reader.destroy()
  t.type(await failed, Error)
})
