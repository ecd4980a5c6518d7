/** Measures the mixed workload of `samsa chaos run`, without faults. */
import { systemClock, systemRandom } from '../../lib/common/system-deps.ts'
import { messageOf } from '../../lib/common/errors.ts'
import { connectTcp } from '../../lib/client/tcp.ts'
import { resourceUsage } from '../../lib/platform/resource-usage.ts'
import type { MixedEvent, Period } from '../../lib/tools/chaos/core/mixed/events.ts'
import { tenants, topicOf } from '../../lib/tools/chaos/core/mixed/tenants.ts'
import { delay } from '../../lib/io/delay.ts'
import { MixedWorkload } from '../../lib/tools/chaos/mixed/workload.ts'
import { cpuSeconds, deleteTopicOn, type Target } from './target.ts'
import type { PreparedWorkload, Trial, Workload, WorkloadSettings } from './workloads.ts'

/** A run must be long enough for each tenant to complete some operations. */
const minSeconds = 20
const prefix = 'mixed'

function trialOf(period: Period, cpu: number): Trial {
  const cost = cpu / ((period.toMs - period.fromMs) / 1000)
  const results = {
    ...Object.fromEntries(
      period.tenants.map(({ tenant, count, p99Ms }) => [`${tenant}, p99 ms`, count === 0 ? NaN : p99Ms]),
    ),
    'failed operations': period.tenants.reduce((sum, { failed }) => sum + failed, 0),
    'CPU cores': cost,
    'disk usage / retained': (period.diskBytes ?? NaN) / (period.retainedBytes ?? NaN),
    'node memory, MB': (period.memoryBytes ?? NaN) / 1e6,
    'node descriptors': period.descriptors ?? NaN,
  }
  return { cost, results }
}

async function prepare(target: Target, durationMs: number): Promise<PreparedWorkload> {
  const brokers = target.addresses.map((address, index) => {
    const { hostname, port } = new URL(`tcp://${address}`)
    return { id: index + 1, host: hostname, port: Number(port) }
  })
  const events: MixedEvent[] = []
  const workload = new MixedWorkload(
    { topic: prefix, brokers, replicas: Math.min(3, brokers.length), seed: 1, scale: 1, recoveryMs: 60_000 },
    {
      client: { connect: connectTcp, clock: systemClock, random: systemRandom },
      usage: () => Promise.all(target.pids.map((pid, index) => resourceUsage(pid, target.dataDirs?.[index]))),
    },
    {
      now: systemClock.monotonic,
      add: (event) => events.push(event),
      trouble: (who, error) => console.error(`  ${target.name}, ${who}: ${messageOf(error)}`),
    },
  )
  await workload.createTopics()
  return {
    async run() {
      const cpuBefore = cpuSeconds(target.pids)
      await workload.start(durationMs)
      await delay(systemClock, durationMs)
      await workload.drain()
      const total = events.at(-1)
      if (total?.e !== 'total') throw new Error(`${target.name}: the tenants did not finish`)
      return trialOf(total.period, cpuSeconds(target.pids) - cpuBefore)
    },
    async end() {
      await workload.finish()
      const anomaly = events.find(({ e }) => e === 'anomaly')
      if (anomaly !== undefined) throw new Error(`${target.name}: ${JSON.stringify(anomaly)}`)
      for (const tenant of tenants) await deleteTopicOn(target, topicOf(prefix, tenant))
    },
  }
}

/** All runs on a cluster use the same topics, which therefore age. */
export function mixed({ seconds }: WorkloadSettings): Workload {
  return { title: 'mixed workload', prepare: (target) => prepare(target, 1000 * Math.max(minSeconds, seconds)) }
}
