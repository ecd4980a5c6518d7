/** Logs why a connection is closed when its client sends data that is not a Kafka request. */
import type { BadFrameError } from '../../../common/frame-splitter.ts'
import type { ClientSource, ClientTable } from '../monitoring/client-table.ts'
import { LogLimit } from '../../../common/log-limit.ts'
import type { Clock, Logger } from '../../../common/deps.ts'

/** Maximum number of log lines per minute for each reason. */
const linesPerMinute = 10

interface BadFramesDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly clients?: ClientTable | undefined
}

/** Reports the invalid frames of one listener. */
export class BadFrames {
  readonly #deps: BadFramesDeps
  readonly #limit = new LogLimit(linesPerMinute)

  constructor(deps: BadFramesDeps) {
    this.#deps = deps
  }

  /** Reports a frame whose length is invalid or exceeds the limit. */
  report(source: ClientSource & { readonly remote: string }, { message, length }: BadFrameError): void {
    const protocol = length === undefined ? undefined : detectProtocol(length)
    const reason = protocol === undefined ? message : `the client speaks ${protocol}`
    const { remote } = source
    this.#deps.clients?.rejectConnection(
      source,
      protocol === undefined ? { reason: 'oversizedRequest' } : { reason: 'wrongProtocol', detail: protocol },
    )
    const fields = this.#limit.admit({ remote, reason }, protocol ?? 'length', this.#deps.clock.monotonic())
    if (fields !== undefined) this.#deps.logger.warn(fields, 'closing connection: the data is not a Kafka request')
  }
}

/** Recognizes HTTP and TLS from their first four bytes, which were read as a frame length. */
function detectProtocol(length: number): string | undefined {
  const first = Buffer.alloc(4)
  first.writeInt32BE(length)
  if (/^(GET |HEAD|POST|PUT |DELE|OPTI|PATC|PRI )/.test(first.toString('latin1'))) return 'HTTP'
  // A handshake record of TLS 1.0 or later.
  return first[0] === 22 && first[1] === 3 ? 'TLS, but this listener does not' : undefined
}
