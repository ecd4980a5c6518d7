/**
 * Compares stream programs with an earlier release, whose built folder is the first argument. Further arguments select
 * programs. `rate` runs both versions in alternating order. `upgrade` lets the release process the first part of the
 * input and this version the rest, and compares the output with an uninterrupted run.
 *
 *     [RECORDS=N] node test/tools/streams/releases.bench.ts RELEASE rate|upgrade [PROGRAM...]
 */
import { deepStrictEqual } from 'node:assert'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { committedOffsets } from '../../../lib/client/admin/group-offsets.ts'
import { createTopics } from '../../../lib/client/admin/topics.ts'
import { text } from '../../../lib/client/api/codecs.ts'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { Producer } from '../../../lib/client/api/producer.ts'
import { readRanges, wholeRanges } from '../../../lib/client/consumer/ranges.ts'
import { GroupCoordinator } from '../../../lib/client/group-coordinator.ts'
import type * as Testing from '../../../lib/tools/testing/index.ts'
import { range } from '../../support/range.ts'

const programs: Readonly<Record<string, string>> = {
  count: `orders.keyBy('k', (_, { key }) => key + '!').count()`,
  window: `orders.keyBy('k', (_, { key }) => key + '!').window({ every: '1m' }).count().final()`,
  session: `orders.window({ gap: '20s' }).count().final()`,
  join: `orders.leftJoin(app.stream(prefix + 'payments', text), '20s', (a, b) => [a, b])`,
  table: `orders.leftJoin(app.table(prefix + 'rates', text), (a, b) => [a, b])`,
}
const [release = '', mode = 'rate', ...selected] = process.argv.slice(2)
const records = Number(process.env['RECORDS'] ?? (mode === 'rate' ? 150_000 : 30_000))
const timeoutMs = 60_000
const folder = mkdtempSync(join(tmpdir(), 'samsa-releases-'))
const requireIn = (root: string) => createRequire(resolve(root, 'package.json'))
const node = await (requireIn('.')('samsa/testing') as typeof Testing).createCluster()
const client = { bootstrapServers: node.bootstrap }
const cluster = openCluster(client)
const producer = new Producer({ ...client, key: text, value: text })
const rangesOf = (topics: readonly string[]) =>
  wholeRanges(
    cluster,
    topics.flatMap((topic) => [0, 1].map((partition) => ({ topic, partition }))),
    timeoutMs,
  )
const create = (...names: readonly string[]) =>
  createTopics(
    cluster,
    names.map((name) => ({ name, partitions: 2, replicationFactor: 1, configs: { 'retention.ms': '-1' } })),
    timeoutMs,
  )

/** Writes 200 orders per second of event time for 5,003 keys, a payment for two of three, and a rate for one of ten. */
async function load(prefix: string, from: number, to: number): Promise<void> {
  const shares = {
    orders: () => true,
    payments: (n: number) => n % 3 > 0,
    rates: (n: number) => n < 5003 || n % 10 === 0,
  }
  for (const [name, isIncluded] of Object.entries(shares)) {
    await create(prefix + name)
    const numbers = range(to).slice(from).filter(isIncluded)
    await producer.send(
      prefix + name,
      numbers.map((n) => ({ key: `k${n % 5003}`, value: `${n}`, timestamp: 1.7e12 + 5 * n })),
    )
  }
}

/** Runs a program until it has no lag, and returns the milliseconds since its tasks started. */
async function run(root: string, kind: string, name: string, prefix: string): Promise<number> {
  await create(`out-${name}`)
  const file = join(folder, 'program.cjs')
  writeFileSync(
    file,
    `const { json, program, text } = require(${JSON.stringify(requireIn(root).resolve('samsa/streams'))})
    const [app, prefix] = [program('${name}', { idleAfter: false }), '${prefix}']
    const orders = app.stream(prefix + 'orders', text)
    ${programs[kind]}.to('out-${name}', json())
    module.exports = app`,
  )
  const args = [resolve(root, 'bin/samsa.cjs'), 'stream', 'run', file, '-b', node.bootstrap]
  const child = spawn(process.execPath, args, { cwd: folder })
  const exited = once(child, 'exit')
  await once(child.stderr, 'data')
  child.stderr.pipe(process.stderr)
  const startedAt = performance.now()
  const coordinator = new GroupCoordinator(cluster, name)
  const topics = [
    `${prefix}orders`,
    ...(programs[kind]?.includes('keyBy') === true ? [`${name}-k-repartition`] : []),
    ...(kind === 'join' ? [`${prefix}payments`] : []),
  ]
  for (let hasLag = true; hasLag; await sleep(40)) {
    if (child.exitCode !== null) throw new Error(`${name} has exited.`)
    const offsets = await committedOffsets(coordinator, timeoutMs)
    hasLag = (await rangesOf(topics)).some(
      ({ topic, partition, to }) =>
        !offsets.some((at) => at.topic === topic && at.partition === partition && at.offset >= to),
    )
  }
  const tookMs = performance.now() - startedAt
  child.kill('SIGTERM')
  await exited
  return tookMs
}

async function output(name: string): Promise<readonly string[]> {
  const lines: string[] = []
  for await (const chunk of readRanges(cluster, await rangesOf([`out-${name}`]), false))
    for (const { key, value, timestamp } of chunk.records) lines.push(`${String(key)} ${String(value)} ${timestamp}`)
  return lines.sort()
}

try {
  await load('', 0, records)
  for (const kind of selected.length > 0 ? selected : Object.keys(programs))
    if (mode === 'rate') {
      for (const round of range(3)) {
        const ms = new Map<string, number>()
        for (const root of round % 2 === 0 ? [release, '.'] : ['.', release])
          ms.set(root, await run(root, kind, `${kind}-${round}-${ms.size}`, ''))
        const [before = 0, now = 0] = [ms.get(release), ms.get('.')]
        console.log(
          `${kind}: ${Math.round((records * 1000) / now)} orders/s, ${(before / now).toFixed(2)} of the release`,
        )
      }
    } else {
      await load(kind, 0, records * 0.6)
      await run(release, kind, kind, kind)
      await load(kind, records * 0.6, records)
      await run('.', kind, kind, kind)
      await run('.', kind, `${kind}-whole`, '')
      const results = await output(kind)
      deepStrictEqual(results, await output(`${kind}-whole`))
      console.log(`${kind}: ${results.length} equal results`)
    }
} finally {
  await producer.close()
  cluster.close()
  await node.stop()
  rmSync(folder, { recursive: true })
}
