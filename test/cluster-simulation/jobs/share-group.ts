/**
 * A share group whose workers accept, release and reject records, and leave or stop responding. Every record ends up
 * accepted or dead-lettered, and none is delivered again after the broker has confirmed its final verdict.
 */
import { alterConfigs } from '../../../lib/client/admin/configs.ts'
import { describeShareOffsets } from '../../../lib/client/admin/share-groups.ts'
import type { Delivery, Verdict } from '../../../lib/client/share/delivery.ts'
import { ShareWorker } from '../../../lib/client/share/share-worker.ts'
import type { Millis, Offset } from '../../../lib/common/ids.ts'
import { delay } from '../../../lib/io/delay.ts'
import { shareLockMs } from '../plan.ts'
import {
  createTopic,
  despiteDiskFaults,
  eventually,
  type Job,
  type JobDeps,
  metadataKnownMs,
  patientProducer,
  readTopic,
  repeat,
} from './job.ts'

const [topic, deadLetters, groupId] = ['tasks', 'dlq.tasks', 'workers']
const kinds = ['accept', 'accept', 'accept', 'retry', 'poison', 'reject', 'slow'] as const
/** A response can be delayed in the network for this long before the client gives up on it. */
const responseMs: Millis = 4000

export const shareGroup: Job = async (deps) => {
  const cluster = deps.newClient()
  await createTopic(cluster, topic, {})
  await createTopic(cluster, deadLetters, { 'errors.deadletterqueue.group.enable': 'true' })
  const configs = [
    { name: 'share.auto.offset.reset', value: 'earliest' },
    { name: 'errors.deadletterqueue.topic.name', value: deadLetters },
  ]
  await despiteDiskFaults(cluster, (timeoutMs) =>
    alterConfigs(cluster, { type: 'group', name: groupId }, configs, timeoutMs),
  )
  await delay(deps.clock, metadataKnownMs)
  const producer = patientProducer(cluster)
  const stopProducing = repeat(deps, topic, 2, async () => {
    const values = Array.from({ length: 1 + deps.choice.below(4) }, () => Buffer.from(deps.choice.pick(kinds)))
    await Promise.all(values.map((value) => producer.send(topic, { partition: 0, value })))
  })
  const workers = new Workers(deps)
  return async (limitMs) => {
    await stopProducing()
    workers.isCalm = true
    await eventually(deps, limitMs, async () => {
      const { records } = await readTopic(cluster, topic)
      const letters = new Set(
        (await readTopic(cluster, deadLetters)).records.map(({ headers }) =>
          Number(headers.find(({ key }) => key === '__dlq.errors.offset')?.value),
        ),
      )
      const missing = records.find(({ offset }) => !workers.accepted.has(offset) && !letters.has(offset))
      if (missing !== undefined) return `${topic}: record ${missing.offset} is neither accepted nor dead-lettered`
      const wrong = [...letters].find((offset) => workers.confirmed.get(offset)?.type === 'accept')
      if (wrong !== undefined)
        return `${topic}: record ${wrong} is dead-lettered, although its acceptance was confirmed`
      const [state] = await describeShareOffsets(cluster, groupId, 10_000)
      return records.length === 0 || (state?.lag === 0 && state.unaccepted?.discarded === 0)
        ? undefined
        : `${topic}: the group has not finished: ${JSON.stringify(state)}`
    })
    await workers.stop()
  }
}

class Workers {
  /** Offsets that a handler has accepted, whether or not the broker has confirmed it. */
  readonly accepted = new Set<Offset>()
  readonly confirmed = new Map<Offset, { readonly type: Verdict['type']; readonly at: Millis }>()
  /** Whether workers have stopped joining and leaving. */
  isCalm = false
  readonly #deps: JobDeps
  readonly #open = new Set<ShareWorker>()
  readonly #running: readonly Promise<void>[]
  #count = 0
  #isOver = false

  constructor(deps: JobDeps) {
    this.#deps = deps
    this.#running = [this.#keepWorking(), this.#keepWorking()]
  }

  async stop(): Promise<void> {
    this.#isOver = true
    for (const worker of this.#open) worker.drain()
    await Promise.all(this.#running)
  }

  async #keepWorking(): Promise<void> {
    const { newClient, clock, choice, trace, fail } = this.#deps
    while (!this.#isOver) {
      const cluster = newClient()
      const name = `worker ${++this.#count}`
      let isKilled = false
      const worker = new ShareWorker(cluster, {
        groupId,
        topics: [topic],
        concurrency: 1 + choice.below(4),
        maxWaitMs: 2000,
        maxBytes: 1 << 20,
        maxProcessingMs: 60_000,
        handle: (delivery, decide) => this.#handle(name, delivery, decide),
        onRetry: (error) => trace(`${name}: ${error.message}`),
        onLockLost: (error) => trace(`${name}: ${error.message}`),
      })
      this.#open.add(worker)
      clock.after(2000 + choice.below(20_000), () => {
        if (this.isCalm) return
        isKilled = choice.below(2) === 0
        trace(`${name} ${isKilled ? 'is killed' : 'leaves'}`)
        if (isKilled) cluster.close()
        worker.drain()
      })
      await worker.run().catch((error: unknown) => isKilled || fail(`${name} failed: ${String(error)}`))
      this.#open.delete(worker)
      cluster.close()
    }
  }

  async #handle(name: string, delivery: Delivery, decide: (verdict: Verdict) => void): Promise<void> {
    const { clock, trace, fail } = this.#deps
    const { firstOffset: offset, deliveryCount } = delivery.offsets
    const kind = String(delivery.record?.value)
    trace(`${name} receives ${offset} (${kind}), attempt ${deliveryCount}`)
    const before = this.confirmed.get(offset)
    if (before !== undefined && clock.monotonic() > before.at + responseMs)
      fail(`${topic}: record ${offset} was delivered again after its verdict "${before.type}" was confirmed`)
    if (kind === 'slow') await delay(clock, shareLockMs + 500)
    const isReleased = kind === 'poison' || (kind === 'retry' && deliveryCount === 1)
    const type = isReleased ? 'release' : kind === 'reject' ? 'reject' : 'accept'
    if (type === 'accept') this.accepted.add(offset)
    decide({ type })
    void delivery.confirmation.then((isConfirmed) => {
      trace(`${name}: ${type} of ${offset} is ${isConfirmed ? 'confirmed' : 'not confirmed'}`)
      if (isConfirmed && !isReleased && before === undefined)
        this.confirmed.set(offset, { type, at: clock.monotonic() })
    })
  }
}
