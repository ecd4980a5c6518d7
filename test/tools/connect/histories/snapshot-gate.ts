/** A proxy for PostgreSQL that can stall a connector in the middle of a snapshot, on any machine at the same point. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'

/** Starts a proxy that stalls once it has forwarded `budget` bytes of snapshot rows. */
export async function startGate(target: number, budget: number) {
  const sockets = new Set<Socket>()
  const server = createServer({ noDelay: true }, (client) => {
    const database = connect({ port: target, host: '127.0.0.1', noDelay: true })
    let isFetching = false
    for (const socket of [client, database])
      sockets.add(
        socket.on('error', () => undefined).on('close', () => [client, database].forEach((end) => end.destroy())),
      )
    client.on('data', (chunk) => {
      isFetching = chunk.includes('fetch all')
      database.write(chunk)
    })
    database.on('data', (chunk) => {
      client.write(isFetching ? chunk.subarray(0, Math.max(0, budget)) : chunk)
      if (isFetching) budget -= chunk.length
    })
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  /** Ends all connections, and sets the budget of the next ones. */
  const cut = (next = Infinity): void => {
    for (const socket of sockets) socket.destroy()
    sockets.clear()
    budget = next
  }
  return {
    port: (server.address() as AddressInfo).port,
    isStalled: () => budget < 0,
    cut,
    open: () => (budget < 0 ? cut() : void (budget = Infinity)),
    close: () => (cut(), void server.close()),
  }
}
