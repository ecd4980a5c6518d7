/** Creates, writes to and deletes topics. In the end, all brokers must reflect the acknowledged changes. */
import { throwError } from '../../../lib/client/admin/changes.ts'
import { deleteTopics } from '../../../lib/client/admin/topics.ts'
import { BatchingProducer } from '../../../lib/client/producer/producer.ts'
import { metadata } from '../../../lib/protocol/schemas/03-metadata.ts'
import { createTopics } from '../../../lib/protocol/schemas/19-create-topics.ts'
import { createTopic, eventually, type Job, readTopic, repeat } from './job.ts'
import { SentRequests } from './sent-requests.ts'

/** The last acknowledged change of a topic. A topic has no known outcome while a change is unacknowledged. */
type Outcome = 'created' | 'written' | 'deleted'

export const briefTopics: Job = async (deps) => {
  const { choice, trace } = deps
  const sent = new SentRequests()
  const cluster = deps.newClient(sent.connect)
  const outcomes = new Map<string, Outcome>()
  /** Topics whose creation was requested more than once. A delayed request may recreate them, empty. */
  const repeated = new Set<string>()
  let created = 0

  const note = (name: string, outcome: Outcome): void => {
    trace(`${name} is ${outcome}`)
    outcomes.set(name, outcome)
  }
  const create = async (name: string): Promise<void> => {
    if ((await sent.count(createTopics, () => createTopic(cluster, name, {}, 5000))) > 1) repeated.add(name)
    note(name, 'created')
    const producer = new BatchingProducer(cluster, { lingerMs: 0, requestTimeoutMs: 2000, deliveryTimeoutMs: 5000 })
    await producer.send(name, { partition: 0, key: null, value: Buffer.from(name) })
    note(name, 'written')
  }
  const remove = async (name: string): Promise<void> => {
    outcomes.delete(name)
    throwError(await deleteTopics(cluster, [name], 5000))
    if (!repeated.has(name)) note(name, 'deleted')
  }
  const stop = repeat(deps, 'topics', 4, async () => {
    const existing = [...outcomes.keys()].filter((name) => outcomes.get(name) !== 'deleted')
    await (existing.length > choice.below(2) ? remove(choice.pick(existing)) : create(`brief-${++created}`))
  })
  const findProblem = async (): Promise<string | undefined> => {
    for (const { id } of (await cluster.metadata([])).brokers) {
      const { topics } = await (await cluster.broker(id)).request(metadata, { topics: null })
      for (const [name, outcome] of outcomes)
        if (topics.some((topic) => topic.name === name) === (outcome === 'deleted'))
          return `${name} was ${outcome}, but broker ${id} disagrees`
    }
    for (const [name, outcome] of outcomes)
      if (outcome === 'written' && (await readTopic(cluster, name)).records.length !== 1)
        return `${name} does not have exactly the record that was acknowledged`
    return undefined
  }
  return async (limitMs) => {
    await stop()
    await eventually(deps, limitMs, findProblem)
  }
}
