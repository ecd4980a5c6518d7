import { Socket } from 'node:net'

/** An unconnected socket with a given remote address, for tests in which only the address matters. */
export class RemoteSocket extends Socket {
  override readonly remoteAddress: string

  constructor(address: string) {
    super()
    this.remoteAddress = address
  }
}
