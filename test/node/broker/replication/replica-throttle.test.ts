/** Tests replication throttles: rates and throttled replica lists. */
import t from 'tap'
import {
  ByteBucket,
  ReplicaThrottle,
  parseThrottledReplicas,
} from '../../../../lib/node/broker/replication/replica-throttle.ts'

t.test('a token bucket fills at its rate, up to the capacity of one window', async (t) => {
  const bucket = new ByteBucket()
  t.equal(bucket.available(0), Infinity, 'no limit by default')
  bucket.take(1e9, 0)
  t.equal(bucket.waitMs(0), 0)
  bucket.configure(1000, 1000, 0)
  t.equal(bucket.available(0), 1000)
  bucket.take(600, 0)
  t.equal(bucket.available(0), 400)
  t.equal(bucket.available(100), 500)
  t.equal(bucket.available(10_000), 1000, 'no more than a window')
  bucket.take(3000, 10_000)
  t.equal(bucket.available(10_000), 0)
  t.equal(bucket.waitMs(10_000), 1000, 'at most a window')
  t.equal(bucket.available(11_000), 0)
  t.equal(bucket.available(12_500), 500)
})

t.test('a token bucket maintains its rate over an hour', async (t) => {
  const bucket = new ByteBucket()
  bucket.configure(10_000, 2000, 0)
  let [now, sent] = [0, 0]
  while (now < 3_600_000) {
    if (bucket.available(now) > 0) {
      bucket.take(16_384, now)
      sent += 16_384
    }
    now += Math.max(1, bucket.waitMs(now))
  }
  t.ok(Math.abs(sent / 36_000_000 - 1) < 0.01, `${sent} bytes`)
})

t.test('a new rate applies immediately, and a rate of 0 blocks all traffic', async (t) => {
  const bucket = new ByteBucket()
  bucket.configure(0, 1000, 0)
  t.equal(bucket.available(100_000), 0)
  t.equal(bucket.waitMs(100_000), 1000)
  bucket.configure(100, 1000, 100_000)
  t.equal(bucket.available(100_000), 0)
  t.equal(bucket.available(100_500), 50)
  bucket.configure(Infinity, 1000, 100_500)
  t.equal(bucket.available(100_500), Infinity)
  t.equal(bucket.waitMs(100_500), 0)
})

t.test('a new window changes the capacity of a token bucket, even if the rate stays the same', async (t) => {
  const bucket = new ByteBucket()
  bucket.configure(1000, 1000, 0)
  bucket.configure(1000, 3000, 0)
  t.equal(bucket.available(10_000), 3000)
})

t.test('a throttled replica list contains partition:broker pairs, or * for all replicas', async (t) => {
  const list = parseThrottledReplicas('0:1, 2:3')
  t.strictSame([list.has(0, 1), list.has(2, 3), list.has(0, 3), list.has(1, 1)], [true, true, false, false])
  t.equal(parseThrottledReplicas('*').has(7, 8), true)
  for (const nonsense of ['', ' ', '0', '0:', 'x:y', '0:1:2'])
    t.equal(parseThrottledReplicas(nonsense).has(0, 1), false, JSON.stringify(nonsense))
  const throttle = new ReplicaThrottle(1)
  const topicPartition = { topicId: 'x', partition: 0 }
  t.equal(throttle.appliesTo('orders', topicPartition), false)
  throttle.configure(
    new Map([
      ['orders', '0:1'],
      ['others', '0:2'],
    ]),
  )
  t.strictSame(
    ['orders', 'others', 'none'].map((name) => throttle.appliesTo(name, topicPartition)),
    [true, false, false],
  )
})

t.test('time fills a bucket at the rate that applied then, whichever method is called first', async (t) => {
  const emptied = () => {
    const bucket = new ByteBucket()
    bucket.configure(1000, 1000, 0)
    bucket.take(1000, 0)
    return bucket
  }
  const [raised, charged] = [emptied(), emptied()]
  raised.configure(9000, 1000, 100)
  charged.take(300, 5000)
  t.strictSame([raised.available(100), charged.available(5000), emptied().waitMs(1)], [100, 700, 0])
})
