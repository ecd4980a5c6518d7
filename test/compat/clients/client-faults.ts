/** Checks that each client fault has its documented effect on a real producer, and that the producer recovers. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { Admin } from '../../../lib/client/index.ts'
import { type ClientFaultOptions, createCluster } from '../../../lib/tools/testing/index.ts'
import { until } from '../../support/waiting.ts'
import { ClientProgram, type Command } from './program.ts'

interface Case {
  readonly fault: 'slow' | 'silence' | 'refuse' | 'error'
  readonly options: ClientFaultOptions
  /** The error of the send, unless it must succeed. */
  readonly error?: RegExp
  /** The least time that the send takes. */
  readonly minMs?: number
  readonly isStored: boolean
}

const casesOf = (timeoutError: RegExp): readonly Case[] => [
  { fault: 'slow', options: { delay: '400ms', jitter: '100ms' }, minMs: 290, isStored: true },
  { fault: 'slow', options: { bandwidth: '50kB' }, minMs: 400, isStored: true },
  { fault: 'slow', options: { delay: '30s', api: 'Produce' }, error: timeoutError, isStored: true },
  { fault: 'silence', options: {}, error: timeoutError, isStored: false },
  // If its delivery timeout expires during a Metadata request, franz-go reports the error of that request.
  {
    fault: 'refuse',
    options: {},
    error: new RegExp(`${timeoutError.source}|connection reset by peer`),
    minMs: 1900,
    isStored: false,
  },
  {
    fault: 'error',
    options: { api: 'Produce', error: 'INVALID_RECORD' },
    error: /INVALID_RECORD|InvalidRecordException/,
    isStored: false,
  },
]

/** Runs the cases against a new cluster, and yields the name of each case that has passed. */
export async function* testClientFaults(command: Command, timeoutError: RegExp): AsyncGenerator<string> {
  const cluster = await createCluster({ topics: { orders: { partitions: 1 } } })
  const admin = new Admin({ bootstrapServers: cluster.bootstrap, clientId: 'samsa-control' })
  const producer = await ClientProgram.start(command, 'probe', cluster.bootstrap, 'orders')
  const endOffset = async () =>
    (await admin.listOffsets([{ topic: 'orders', partition: 0 }], 'latest'))[0]?.nextOffset ?? 0
  const recovery = () => until('a send succeeds', async () => (await producer.probe('k:v')) === undefined, 60_000)
  // Random data, so that compression cannot save bandwidth: 30 kB take at least 0.45 s even as raw bytes.
  const record = `k:${randomBytes(22_500).toString('base64')}`
  try {
    await recovery()
    for (const { fault, options, error: expected, minMs = 0, isStored } of casesOf(timeoutError)) {
      const [name, before] = [`${fault} ${JSON.stringify(options)}`, await endOffset()]
      await cluster.clientFault(fault, options)
      const startedAt = performance.now()
      const error = await producer.probe(record)
      const tookMs = Math.round(performance.now() - startedAt)
      assert.match(error ?? 'no error', expected ?? /^no error$/, `${name}: ${error}`)
      assert.ok(tookMs >= minMs, `${name}: ${error}, ${tookMs} ms`)
      assert.equal((await endOffset()) > before, isStored, name)
      await cluster.chaos('heal')
      await recovery()
      yield `${name} gives ${error?.slice(0, 100) ?? `a send of ${tookMs} ms`}, and the client recovers`
    }
  } finally {
    await Promise.all([producer.kill(), admin.close()])
    await cluster.stop()
  }
}
