/** Quota selection and throttle times. */
import t from 'tap'
import { type ClientQuotas, quotaKey } from '../../../lib/node/metadata/security-image.ts'
import type { QuotaEntity } from '../../../lib/node/metadata/security-records.ts'
import { clientQuota, ipQuota } from '../../../lib/node/quotas/rules.ts'
import { TokenBucket, WindowedUsage } from '../../../lib/node/quotas/usage.ts'
import { assertMatch } from '../../support/assertions.ts'

const windows = { count: 11, sizeMs: 1000 }

t.test('named quotas take precedence over defaults, and user quotas over client id quotas', (t) => {
  const inOrder: QuotaEntity[] = [
    { user: 'app', clientId: 'c' },
    { user: 'app', clientId: null },
    { user: 'app' },
    { user: null, clientId: 'c' },
    { user: null, clientId: null },
    { user: null },
    { clientId: 'c' },
    { clientId: null },
  ]
  const quotas = new Map<string, ClientQuotas>()
  const add = (entity: QuotaEntity, key: string, value: number) =>
    quotas.set(quotaKey(entity), { entity, values: new Map([[key, value]]) })
  add({ user: 'other' }, 'producer_byte_rate', 1)
  add({ user: 'app', clientId: 'other' }, 'producer_byte_rate', 1)
  t.equal(clientQuota(quotas, 'producer_byte_rate', 'app', 'c'), undefined)
  for (const [i, entity] of [...inOrder.entries()].reverse()) {
    add(entity, 'producer_byte_rate', 100 + i)
    const quota = clientQuota(quotas, 'producer_byte_rate', 'app', 'c')
    t.equal(quota?.limit, 100 + i, JSON.stringify(entity))
    const scope = { ...('user' in entity ? { user: 'app' } : {}), ...('clientId' in entity ? { clientId: 'c' } : {}) }
    t.equal(quota?.scope, quotaKey(scope), 'a default quota applies to each client separately')
  }
  t.equal(clientQuota(quotas, 'consumer_byte_rate', 'app', 'c'), undefined, 'each key has its own rules')
  add({ ip: null }, 'connection_creation_rate', 5)
  assertMatch(t, ipQuota(quotas, '10.0.0.1'), { limit: 5, scope: quotaKey({ ip: '10.0.0.1' }) })
  add({ ip: '10.0.0.1' }, 'connection_creation_rate', 7)
  t.equal(ipQuota(quotas, '10.0.0.1')?.limit, 7)
  t.end()
})

t.test('a rate is measured over all windows, and the throttle time brings it back to the limit', (t) => {
  const usage = new WindowedUsage(windows)
  usage.record(1000, 0)
  t.equal(usage.pauseMs(0, 100), 0, "a burst of ten seconds' worth is allowed")
  t.equal(usage.left(0, 100), 0)
  usage.record(500, 0)
  t.equal(usage.pauseMs(0, 100), 5000)
  t.equal(usage.pauseMs(5000, 100), 5000, 'the first windows count as full')
  t.equal(usage.isUnused(10_999), false)
  t.equal(usage.isUnused(11_000), true)
  t.equal(usage.left(11_000, 100), 1000)
  t.end()
})

t.test('a client that honours its throttle times achieves the rate of its quota', (t) => {
  const usage = new WindowedUsage(windows)
  let now = 0
  let sent = 0
  while (now < 600_000) {
    usage.record(300, now)
    sent += 300
    now += Math.max(1, usage.pauseMs(now, 100))
  }
  const rate = sent / (now / 1000)
  t.ok(rate > 95 && rate < 110, `${rate} per second instead of 100`)
  t.end()
})

t.test('the controller mutation quota allows bursts, and one request may exceed the remaining quota', (t) => {
  const bucket = new TokenBucket(windows)
  bucket.record(12, 0, 1)
  t.equal(bucket.pauseMs(0, 1), 1000)
  t.equal(bucket.pauseMs(1000, 1), 0)
  t.equal(bucket.isUnused(11_999, 1), false)
  t.equal(bucket.isUnused(12_000, 1), true)
  t.end()
})
