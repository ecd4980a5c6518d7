/** Reads the stream of a replication slot, and confirms progress so that the server can remove old WAL. */
import type { Clock, Timer } from '../../../../common/deps.ts'
import type { PgClient } from '../pg.ts'
import { literal, quote } from './catalog.ts'
import { decodeMessage, epochMs, type Message } from './pgoutput.ts'
import { ReceiveQueue } from './receive-queue.ts'

/** The interval between status updates. The server disconnects a client that sends nothing for a minute. */
const replyMs = 10_000

/**
 * A message of the stream. `idle` means that the server has sent everything committed before `end`. `check` means that
 * the reader should check the catalog.
 */
export type StreamMessage = Message | { readonly kind: 'idle'; readonly end: number } | { readonly kind: 'check' }

/** A logical replication stream. `start` may be called only once. */
export class ReplicationStream {
  readonly #client: PgClient
  readonly #clock: Clock
  readonly #received: ReceiveQueue<StreamMessage>
  #isClosed = false
  #timer: Timer | undefined
  /**
   * The end of the WAL that the server last reported. `#reportedEnd` is the last such value passed on to the reader.
   */
  #serverEnd = 0
  #reportedEnd = 0
  #awaited = Infinity
  #hasCheck = false
  /** All changes below this LSN are committed to Kafka. */
  stored = 0

  constructor(client: PgClient, clock: Clock) {
    this.#client = client
    this.#received = new ReceiveQueue(client)
    this.#clock = clock
  }

  /** Starts streaming at the LSN `stored`. */
  start(slot: string, publications: readonly string[], stored: number): void {
    this.stored = stored
    const { connection } = this.#client
    connection.on('copyData', ({ chunk }) => this.#take(chunk))
    this.#client.on('end', () => this.#end(new Error('Connection terminated')))
    const names = literal(publications.map(quote).join())
    const options = `proto_version '1', publication_names ${names}`
    const text = `START_REPLICATION SLOT ${quote(slot)} LOGICAL ${lsnText(stored)} (${options})`
    this.#client.query({ text }).then(
      () => this.#end(new Error('Connection terminated by the server')),
      (error: unknown) => this.#end(error as Error),
    )
    this.#reply()
  }

  /** Returns the messages received since the last call. Throws if the connection is lost. */
  next(): Promise<readonly StreamMessage[]> {
    this.#hasCheck = false
    return this.#received.next()
  }

  /** Whether `next` would return or throw without waiting. */
  get hasMessages(): boolean {
    return !this.#received.isEmpty
  }

  /** Sends an `idle` message to the reader as soon as the server has passed an LSN. */
  notifyAt(lsn: number): void {
    this.#awaited = lsn
    if (this.#serverEnd < lsn) return this.#reply()
    this.#awaited = Infinity
    this.#received.add({ kind: 'idle', end: this.#serverEnd }, 0)
  }

  /** Sends a `check` message to the reader. */
  requestCheck(): void {
    if (!this.#hasCheck) this.#received.add({ kind: 'check' }, 0)
    this.#hasCheck = true
  }

  close(): void {
    this.#end(new Error('closed'))
    this.#client.connection.stream.destroy()
  }

  #take(chunk: Buffer): void {
    const isKeepalive = chunk[0] === 0x6b
    if (isKeepalive) {
      this.#serverEnd = readLsn(chunk, 1)
      // Reply immediately if the server requests it: a server that is shutting down waits until all changes are
      // confirmed.
      const isUrgent = chunk[17] === 1
      if (isUrgent) this.#reply()
      else if (this.#awaited !== Infinity) this.notifyAt(this.#awaited)
      return
    }
    const message = decodeMessage(chunk.subarray(25))
    if (message !== undefined) this.#received.add(message, chunk.length)
  }

  /**
   * Sends a status update. It confirms only what is committed to Kafka; confirming more could silently lose changes.
   */
  #reply(): void {
    this.#timer?.cancel()
    if (this.#isClosed) return
    this.#timer = this.#clock.after(replyMs, () => this.#reply())
    if (this.#serverEnd > this.#reportedEnd) this.#received.add({ kind: 'idle', end: this.#serverEnd }, 0)
    this.#reportedEnd = this.#serverEnd
    const reply = Buffer.alloc(34)
    reply.write('r')
    reply.writeBigUInt64BE(BigInt(Math.max(this.#serverEnd, this.stored)), 1)
    for (const offset of [9, 17]) reply.writeBigUInt64BE(BigInt(this.stored), offset)
    reply.writeBigUInt64BE(BigInt(this.#clock.now() - epochMs) * 1000n, 25)
    this.#client.connection.sendCopyFromChunk(reply)
  }

  #end(reason: Error): void {
    this.#isClosed = true
    this.#timer?.cancel()
    this.#received.end(reason)
  }
}

function readLsn(bytes: Buffer, offset: number): number {
  return bytes.readUInt32BE(offset) * 2 ** 32 + bytes.readUInt32BE(offset + 4)
}

function lsnText(lsn: number): string {
  return `${Math.floor(lsn / 2 ** 32).toString(16)}/${(lsn % 2 ** 32).toString(16)}`
}
