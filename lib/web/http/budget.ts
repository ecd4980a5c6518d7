/** Ties the memory of an HTTP request to the lifetime and the progress of its response. */
import type { ServerResponse } from 'node:http'
import type { Clock } from '../../common/deps.ts'
import { MemoryAccount, type MemoryHolder, MemoryPool } from '../../io/memory-pool.ts'
import { sentBytesOf } from '../../io/socket-writes.ts'
import { HttpFailure } from './failure.ts'

/** Creates the pool of a server that is not part of a node. */
export function standaloneMemory(clock: Clock): MemoryPool {
  return new MemoryPool(256 << 20, clock)
}

/** Returns the holder for memory that is released once the client has read a response. */
export function responseHolder(response: ServerResponse): MemoryHolder {
  // A pipelined response has no socket until the earlier responses have ended.
  const { socket } = response.req
  return {
    progress: () => (response.writableLength > 0 ? sentBytesOf(socket) : undefined),
    evict: () => void socket.destroy(),
  }
}

/** Calls `listener` once when a response has ended or its connection has closed, or now if that has happened. */
export function onClosed(response: ServerResponse, listener: () => void): void {
  const { socket } = response.req
  if (response.destroyed || socket.destroyed) return listener()
  const source = response.socket === null ? socket : undefined
  const closed = (): void => {
    source?.off('close', closed)
    response.off('close', closed)
    listener()
  }
  response.on('close', closed)
  source?.on('close', closed)
}

/** Waits for memory, and holds it until the response closes. Throws HttpFailure if the client disconnects first. */
export function reserveUntilClosed(
  pool: MemoryPool,
  bytes: number,
  response: ServerResponse,
  holder = responseHolder(response),
): Promise<void> {
  const account = new MemoryAccount(holder)
  return new Promise((resolve, reject) => {
    const reserve = (): void => resolve(pool.set(account, bytes))
    if (pool.hasRoom) reserve()
    else pool.wait(account, reserve)
    onClosed(response, () => {
      pool.cancel(account)
      pool.set(account, 0)
      reject(new HttpFailure(400, 'INVALID_REQUEST', 'The connection closed while the request was waiting for memory.'))
    })
  })
}
