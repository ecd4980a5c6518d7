/** Runs a classic, a consumer and a share group on a topic that keeps receiving records, and judges their diagnoses. */
import { setTimeout as delay } from 'node:timers/promises'
import kafkajs from 'kafkajs'
import { Consumer, Producer, ShareConsumer } from '../../../../lib/client/index.ts'
import { until } from '../../../support/waiting.ts'

export const groupKinds = ['classic', 'consumer', 'share'] as const

/** The causes that call an application stopped or blocked. */
const stoppedCauses = [
  'not allowed',
  'requests rejected',
  'dead member',
  'handler stuck',
  'no members',
  'member does not commit',
  'partition not fetched',
]

/** The groups are called TOPIC-KIND, and all clients have the topic's name as their id. */
export function startGroups(bootstrap: string, topic: string) {
  const stop = new AbortController()
  const options = { bootstrapServers: bootstrap, clientId: topic, signal: stop.signal }
  const received = { classic: 0, consumer: 0, share: 0 }
  /** Restarts a client after an error, as a supervisor does. */
  const supervise = async (run: () => Promise<unknown>): Promise<void> => {
    for (; !stop.signal.aborted; await delay(500)) await run().catch(() => undefined)
  }
  const classic = new kafkajs.Kafka({
    brokers: bootstrap.split(','),
    clientId: topic,
    logLevel: 0,
    retry: { retries: 2, maxRetryTime: 1000 },
  }).consumer({ groupId: `${topic}-classic`, maxWaitTimeInMs: 500, retry: { restartOnFailure: async () => false } })
  const running = [
    supervise(async () => {
      await using producer = new Producer({ ...options, acks: 1, idempotence: false })
      for (;;) await producer.send(topic, { value: 'x' }).then(() => delay(300))
    }),
    supervise(async () => {
      const ended = new Promise((resolve) => {
        classic.on(classic.events.CRASH, resolve)
        stop.signal.addEventListener('abort', resolve)
      })
      await classic.subscribe({ topic, fromBeginning: true })
      await classic.run({ eachMessage: async () => void received.classic++ })
      await ended
    }).then(() => classic.disconnect()),
    supervise(async () => {
      const group = { groupId: `${topic}-consumer`, groupProtocol: 'consumer', autoCommitIntervalMs: 1000 }
      await using consumer = new Consumer({ ...options, ...group, topics: [topic], autoOffsetReset: 'earliest' })
      await consumer.forEach(() => received.consumer++)
    }),
    supervise(async () => {
      await using consumer = new ShareConsumer({ ...options, groupId: `${topic}-share`, topics: [topic] })
      await consumer.forEach(() => received.share++)
    }),
  ]
  return {
    /** Waits until each group has received several more records. */
    async progress(): Promise<void> {
      const before = { ...received }
      for (const kind of groupKinds)
        await until(`${topic}-${kind} receives records`, () => received[kind] > before[kind] + 5, 180_000)
    },
    async stop(): Promise<void> {
      stop.abort()
      await Promise.all(running)
    },
  }
}

/** Returns what is wrong with the output of `explain group --json`. Without `causes`, the group is working. */
export function faultsOf(output: string, causes?: readonly string[]): string[] {
  const { group, health, findings } = JSON.parse(output)
  const said = findings.map(({ cause, sentences }) => `${cause}: ${sentences[0]}`).join(' | ')
  const blames = findings.some((one) => stoppedCauses.includes(one.cause) && one.health === 'unhealthy')
  if (causes === undefined) return blames ? [`${group} works, but: ${said}`] : []
  const isNamed = health !== 'healthy' && findings.some(({ cause }) => causes.includes(cause))
  return isNamed ? [] : [`${group} is blocked by ${causes.join(' or ')}, but: ${said}`]
}
