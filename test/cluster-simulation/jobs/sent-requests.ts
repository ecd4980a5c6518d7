/** What clients have sent, and where to. */
import { connectTcp } from '../../../lib/client/tcp.ts'
import type { Connect } from '../../../lib/client/deps.ts'

/** Where the key of the API is in a request: after its size. */
const keyAt = 4

/** Requests of the clients that connect with it. */
export class SentRequests {
  /** Ports by API. */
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

  /** The ports that requests of these APIs were sent to while `work` ran, with its result. */
  async during<T>(apis: readonly { readonly key: number }[], work: () => Promise<T>): Promise<[T, readonly number[]]> {
    const sent = apis.map(({ key }) => this.#to(key))
    const before = sent.map(({ length }) => length)
    const result = await work()
    return [result, sent.flatMap((ports, at) => ports.slice(before[at]))]
  }

  /** How many requests of this API were sent while `work` ran. */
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
