/** Tests mirroring to a target without transactions, where the position is committed right after the records. */
import t, { type Test } from 'tap'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { Admin, Consumer, Producer, text } from '../../../lib/client/index.ts'
import { ResponseError } from '../../../lib/client/errors.ts'
import { Mirror } from '../../../lib/tools/mirror/mirror.ts'
import { PartitionMirror } from '../../../lib/tools/mirror/partition-mirror.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { until } from '../../support/waiting.ts'

const place = { topic: 'orders', partition: 0 }

/** Two clusters with a topic each, and clients. */
async function setup(t: Test) {
  const servers = await Promise.all([
    createCluster({ topics: { orders: {} } }),
    createCluster({ topics: { orders: {} } }),
  ])
  const [source, target] = servers.map(({ bootstrap }) => openCluster({ bootstrapServers: bootstrap })) as [
    ReturnType<typeof openCluster>,
    ReturnType<typeof openCluster>,
  ]
  const [here, there] = servers.map(({ bootstrap }) => new Admin({ bootstrapServers: bootstrap })) as [Admin, Admin]
  const producer = new Producer({ bootstrapServers: servers[0].bootstrap })
  const failures: Error[] = []
  t.teardown(async () => {
    await Promise.all([producer.close(), here.close(), there.close()])
    for (const cluster of [source, target]) cluster.close()
    await Promise.all(servers.map((server) => server.stop()))
  })
  const start = (): Mirror =>
    new Mirror({
      source,
      target,
      groupId: 'mirror',
      topics: ['orders'],
      change: undefined,
      isTransactional: false,
      rename: (topic) => topic,
      translates: () => true,
      onRetry: (error) => failures.push(error),
      onProblem: (message) => failures.push(new Error(message)),
    })
  return { bootstrapServers: servers[1].bootstrap, here, there, producer, failures, start }
}

t.test('a restarted mirror resumes where it stopped, and translates group offsets', async (t) => {
  const { bootstrapServers, here, there, producer, failures, start } = await setup(t)
  for (const round of [1, 2]) {
    await producer.send(
      'orders',
      Array.from({ length: 100 }, (_, index) => ({ value: `${round}-${index}` })),
    )
    await here.alterGroupOffsets('billing', [{ ...place, nextOffset: 100 * round - 30 }])
    const mirror = start()
    const running = mirror.run()
    await until('everything is copied', () => mirror.status().isCaughtUp)
    await mirror.close()
    await running
    const [moved] = await there.listGroupOffsets('billing')
    t.equal(moved?.nextOffset, 100 * round - 30)
  }
  await using consumer = new Consumer({
    bootstrapServers,
    topics: ['orders'],
    autoOffsetReset: 'earliest',
    value: text,
  })
  const values: (string | null)[] = []
  for await (const { value } of consumer) if (values.push(value) === 200) break
  t.strictSame([values[0], values[99], values[100], values[199]], ['1-0', '1-99', '2-0', '2-99'])
  t.equal((await there.listOffsets([place], 'latest'))[0]?.nextOffset, 200, 'each once')
  t.strictSame(failures, [])
})

t.test('a partition that is retried during a rebalance is copied only once', async (t) => {
  const { there, producer, start } = await setup(t)
  const { start: startCopy } = PartitionMirror.prototype
  t.teardown(() => void (PartitionMirror.prototype.start = startCopy))
  let starts = 0
  let [isReleased, hasResumed] = [false, false]
  PartitionMirror.prototype.start = async function (this: PartitionMirror, first) {
    if (++starts === 1) throw new ResponseError('LEADER_NOT_AVAILABLE', '')
    const isFirstRetry = starts === 2
    const position = await startCopy.call(this, first)
    if (!isFirstRetry) return position
    await until('others have copied', () => isReleased)
    setImmediate(() => (hasResumed = true))
    return position
  }
  const copied = async (): Promise<number | undefined> => (await there.listOffsets([place], 'latest'))[0]?.nextOffset
  const send = (count: number): Promise<unknown> =>
    producer.send(
      'orders',
      Array.from({ length: count }, () => ({ value: 'x' })),
    )
  await send(100)
  const mirrors = [start()]
  const running = mirrors.map((mirror) => mirror.run())
  await until('the mirror retries', () => starts === 2)
  const second = start()
  mirrors.push(second)
  running.push(second.run())
  await until('the new owner of the partition has copied all records', async () => (await copied()) === 100)
  isReleased = true
  await send(1)
  await until('more is copied', async () => ((await copied()) ?? 0) > 100)
  await until('nothing is left', () => hasResumed && mirrors.every((mirror) => mirror.status().lag === 0))
  await Promise.all(mirrors.map((mirror) => mirror.close()))
  await Promise.all(running)
  t.equal(await copied(), 101)
})
