/** On a cluster without transactions, no record is lost when the node is killed, although some may be counted twice. */
import { join } from 'node:path'
import t from 'tap'
import { json, text } from '../../../lib/client/api/codecs.ts'
import { Consumer } from '../../../lib/client/api/consumer.ts'
import { Producer } from '../../../lib/client/api/producer.ts'
import { Connection } from '../../../lib/client/connection.ts'
import { txnOffsetCommit } from '../../../lib/protocol/schemas/28-txn-offset-commit.ts'
import { program } from '../../../lib/tools/streams/program.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertMatch } from '../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'

const { supports } = Connection.prototype
Connection.prototype.supports = function (this: Connection, api, ...more) {
  return api !== txnOffsetCommit && supports.call(this, api, ...more)
}

t.test('counts every word across a program restart and a node failure', async (t) => {
  await using cluster = await createCluster({ topics: { words: { partitions: 2 }, counts: {} } })
  const client = { bootstrapServers: cluster.bootstrap }
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const words = program('count', { idleAfter: false })
  words
    .stream('words', text)
    .keyBy('word', (word) => word)
    .count()
    .to('counts', json())
  const messages: string[] = []
  const start = () => {
    const ended = new AbortController()
    const options = { ...client, stateDir: join(folder, 'state'), signal: ended.signal }
    const running = words.run({ ...options, onMessage: (message) => messages.push(message) })
    return async (): Promise<void> => {
      ended.abort()
      await running
    }
  }
  await using producer = new Producer({ ...client, value: text })
  const send = (): Promise<unknown> =>
    producer.send(
      'words',
      Array.from({ length: 100 }, (_, index) => ({ value: `w${index % 5}`, partition: index % 2 })),
    )
  const counts = new Map<string, number>()
  const consumer = new Consumer({
    ...client,
    key: text,
    value: json<number>(),
    topics: ['counts'],
    autoOffsetReset: 'earliest' as const,
  })
  const reading = (async () => {
    for await (const { key, value } of consumer) counts.set(key ?? '', value ?? 0)
  })()
  const reached = (count: number): Promise<unknown> =>
    until(`each word has ${count}`, () => counts.size === 5 && [...counts.values()].every((value) => value >= count))

  let stop = start()
  await send()
  await reached(20)
  assertMatch(t, messages[0], /does not support transactions, so some records may be processed twice/)
  t.strictSame([...counts.values()], [20, 20, 20, 20, 20], 'each word is counted once when nothing fails')
  await stop()
  stop = start()
  await send()
  await reached(40)
  t.strictSame([...counts.values()], [40, 40, 40, 40, 40], 'each word is counted once after a restart')
  await send()
  await cluster.chaos('kill', '1')
  await cluster.chaos('start', '1')
  await send()
  await reached(80)
  await stop()
  await consumer.close()
  await reading
})
