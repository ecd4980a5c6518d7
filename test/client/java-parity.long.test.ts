/**
 * Checks that Samsa's consumer reads the same records as Kafka's Java client when a log is truncated. The Java results
 * are recorded in java-consumer.txt. JAVA_CONSUMER=COMMAND records them again (see side-by-side.ts), and MINUTES=7
 * repeats the faults for seven minutes.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { until } from '../support/waiting.ts'
import { createPatientCluster } from '../support/patient-cluster.ts'
import { TruncatingTopic, uncleanTopicSettings } from './truncating-topic.ts'
import { CommandReader, type Reader, SamsaReader } from './side-by-side.ts'

const recorded = 'test/client/java-consumer.txt'
const command = process.env['JAVA_CONSUMER']
const minutes = Number(process.env['MINUTES'] ?? 0)
const outageMs = Number(process.env['OUTAGE_MS'] ?? 1000)

/** Formats consecutive values as ranges, such as `0-9 20-24`. */
function runsOf(values: readonly string[]): string {
  const runs: string[][] = []
  for (const value of values) {
    const last = runs.at(-1)
    if (last !== undefined && Number(last.at(-1)) + 1 === Number(value)) last.push(value)
    else runs.push([value])
  }
  return runs.map((run) => (run.length === 1 ? run[0] : `${run[0]}-${run.at(-1)}`)).join(' ')
}

t.setTimeout(480_000 + minutes * 120_000 + outageMs)
t.test(
  'the consumer reads the same records as the Java client after truncations, outages and topic recreation',
  async (t) => {
    const cluster = await createPatientCluster({ nodes: 3, topics: { t: uncleanTopicSettings } })
    t.teardown(() => cluster.stop())
    const topic = new TruncatingTopic(cluster, 't')
    t.teardown(() => topic.close())
    const readers = new Map<string, Reader>()
    for (const groupProtocol of ['classic', 'consumer'] as const)
      for (const autoOffsetReset of ['earliest', 'latest'] as const) {
        // Skip `latest` in timed runs. The Java client starts slowly, and may miss the first records of a recreated
        // topic.
        if (minutes > 0 && autoOffsetReset === 'latest') continue
        const name = `${groupProtocol} ${autoOffsetReset}`
        const options = { bootstrapServers: cluster.bootstrap, topic: 't', groupProtocol, autoOffsetReset }
        readers.set(name, new SamsaReader({ ...options, groupId: `samsa ${name}` }))
        if (command !== undefined)
          readers.set(`java ${name}`, new CommandReader(command, { ...options, groupId: `java ${name}` }))
      }
    const seen = new Map(Array.from(readers, ([name]) => [name, [] as string[]]))
    const records = new Map<string, number>()
    const all = [...readers.values()]
    /** Waits until every reader has the last value that was written, and records what each has read. */
    const caughtUp = async (step: string, last: string | undefined): Promise<void> => {
      for (const [name, reader] of readers) {
        await until(`${step}: ${name} reads ${last}`, () => reader.values.at(-1) === last, 120_000).catch(
          (error: unknown) => t.comment(`${String(error)}; it has ${runsOf(reader.values)}`),
        )
        records.set(name, (records.get(name) ?? 0) + reader.values.length)
        seen.get(name)?.push(`${step}: ${runsOf(reader.values.splice(0))}`)
      }
    }
    await Promise.all(all.map((reader) => reader.start()))
    const end = performance.now() + minutes * 60_000
    for (let round = 0; round === 0 || performance.now() < end; round++) {
      t.comment(`round ${round + 1}; so far ${JSON.stringify(Object.fromEntries(records))}`)
      await caughtUp('written', (await topic.write(10)).at(-1))
      await topic.cut(10, async (last) => caughtUp('written to the leader alone', last))
      await caughtUp('another leader without them', (await topic.write(15)).at(-1))
      await topic.heal()
      if (round === 0) {
        await topic.cut(10, async (last) => {
          await caughtUp('written to the leader alone', last)
          await Promise.all(all.map((reader) => reader.stop()))
        })
        const last = (await topic.write(15)).at(-1)
        await Promise.all(all.map((reader) => reader.start()))
        await caughtUp('another leader without them, while the consumers are closed', last)
        await topic.heal()
        await cluster.chaos('kill', 'all')
        await delay(outageMs)
        await cluster.chaos('start', 'all')
        await topic.heal()
        await caughtUp('all nodes were down', (await topic.write(5)).at(-1))
      }
      if (round % 3 === 0) {
        await topic.renew()
        await caughtUp('deleted and created again', (await topic.write(100)).at(-1))
      }
    }
    await Promise.all(all.map((reader) => reader.stop()))
    const textOf = (prefix: string): string =>
      Array.from(seen)
        .filter(([name]) => name.startsWith('java') === (prefix !== ''))
        .map(([name, steps]) => `${name.slice(prefix.length)}\n${steps.map((step) => `  ${step}\n`).join('')}`)
        .join('')
    if (command !== undefined && minutes === 0) writeFileSync(recorded, textOf('java '))
    t.equal(textOf(''), command === undefined ? readFileSync(recorded, 'utf8') : textOf('java '))
    const count = (steps: readonly string[], what: string): number =>
      steps.filter((step) => step.startsWith(what)).length
    for (const [name, steps] of seen)
      t.comment(
        `${name}: ${records.get(name)} records; ${count(steps, 'another leader')} unclean elections, ${count(steps, 'all nodes')} outages, ${count(steps, 'deleted')} recreated topics`,
      )
  },
)
