/** Records which requests clients send, and to which brokers. */
import { connectTcp } from '../../../lib/client/tcp.ts'
import type { Connect } from '../../../lib/client/deps.ts'

/** Byte position of the API key in a request, just after the length prefix. */
const keyAt = 4

/** Records the requests of all clients that use its `connect` function. */
export class SentRequests {
  /** The destination port of each request, by API key. */
  readonly #ports = new Map<number, number[]>()

  readonly connect: Connect = (address, listener) => {
    const channel = connectTcp(address, listener)
    return {
      ...channel,
      write: (pieces, sent) => {
        this.#to(pieces[0]?.readInt16BE(keyAt) ?? -1).push(address.port)
        channel.write(pieces, sent)
      },
    }
  }

  /** Runs `work`. Returns its result, and the ports to which requests of these APIs were sent meanwhile. */
  async during<T>(apis: readonly { readonly key: number }[], work: () => Promise<T>): Promise<[T, readonly number[]]> {
    const sent = apis.map(({ key }) => this.#to(key))
    const before = sent.map(({ length }) => length)
    const result = await work()
    return [result, sent.flatMap((ports, at) => ports.slice(before[at]))]
  }

  /** Runs `work`, and returns how many requests of this API were sent meanwhile. */
  async count(api: { readonly key: number }, work: () => Promise<void>): Promise<number> {
    const [, ports] = await this.during([api], work)
    return ports.length
  }

  #to(api: number): number[] {
    const ports = this.#ports.get(api) ?? []
    this.#ports.set(api, ports)
    return ports
  }
}
