/**
 * Holds one fault at a time on three nodes in network namespaces, and prints its effect on the worst of six partitions.
 * Requires Linux, root, iproute2, nftables, e2fsprogs and loop devices.
 *
 *   node dist-test/bench/partial-faults/partial-faults.bench.js [--suite table|kernel|matrix|sweep] [--only TEXT]
 *        [--seconds 10] [--librdkafka PYTHON] [--kafka-libs FOLDER] [--program bin/samsa.cjs] [--logs]
 *        [--operations] [--java FOLDER]
 *
 * Without --librdkafka, the client abandons a leader as soon as any node knows its successor, which measures the
 * cluster alone. With --kafka-libs, the same rows then run on Kafka; with --program none, only on Kafka.
 *
 * With --operations, librdkafka and the Java client from the jars in --java run every kind of operation, and each fault
 * gets a new cluster. The exit code is then 1 if Samsa misses a limit.
 */
import { spawn, spawnSync } from 'node:child_process'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { describeQuorum } from '../../../lib/client/admin/quorum.ts'
import { runChild } from '../../support/children.ts'
import { longestGap, type Timed, Writer } from '../../support/steady-writer.ts'
import { until } from '../../support/waiting.ts'
import { classPath } from '../apache-kafka.ts'
import { median } from '../target.ts'
import { command, type Row, suites } from './faults.ts'
import { Hosts, ids } from './hosts.ts'
import { bootstrap, clientOf, type Nodes, startNodes } from './nodes.ts'
import { startOperations } from './real-clients.ts'
import { assignments, prepare } from './topics.ts'

const { values: options } = parseArgs({
  options: {
    suite: { type: 'string', default: 'table' },
    only: { type: 'string', default: '' },
    seconds: { type: 'string', default: '10' },
    operations: { type: 'boolean', default: false },
    java: { type: 'string' },
    librdkafka: { type: 'string' },
    'kafka-libs': { type: 'string' },
    program: { type: 'string', default: 'bin/samsa.cjs' },
    logs: { type: 'boolean', default: false },
    namespaces: { type: 'string' },
  },
})
const hosts = new Hosts(options.namespaces ?? `samsa-${process.pid}`)
/** The interval of librdkafka's lookups of leaders (rd_kafka_1s_tmr_cb) and coordinators (rkcg_coord_query_intvl). */
const librdkafkaLookupMs = 1000

/** Starts writing. Returns a function that stops, and returns the writes of each partition in wall-clock time. */
type StartWrites = (topic: string) => Promise<() => Promise<readonly (readonly Timed[])[]>>

const withLibrdkafka: StartWrites = async (topic) => {
  const args = ['test/bench/partial-faults/librdkafka.py', bootstrap, topic]
  const python = spawn(options.librdkafka ?? '', args, { stdio: ['pipe', 'pipe', 'inherit'] })
  const lines = createInterface(python.stdout)[Symbol.asyncIterator]()
  await lines.next()
  return async () => {
    python.stdin.end()
    return JSON.parse(String((await lines.next()).value)) as Timed[][]
  }
}

const withWriters: StartWrites = async (topic) => {
  const leaders = assignments.map(([leader = -1]) => ({ leader, leaderEpoch: 0 }))
  let isOver = false
  const watchers = ids.map((id) => clientOf(id))
  for (const watcher of watchers)
    void (async () => {
      for (; !isOver; await sleep(100)) {
        const { topics } = await watcher.metadata([topic]).catch(() => ({ topics: [] }))
        for (const known of topics[0]?.partitions ?? [])
          if (known.leaderEpoch > (leaders[known.partition]?.leaderEpoch ?? 0)) leaders[known.partition] = known
      }
    })()
  const writers = leaders.map((_, partition) => new Writer({ topic, partition, acks: -1 }, 100, clientOf, Date.now))
  for (const [partition, writer] of writers.entries()) void writer.run(() => leaders[partition]?.leader ?? -1)
  return async () => {
    isOver = true
    for (const watcher of watchers) watcher.close()
    return writers.map((writer) => (writer.stop(), writer.writes))
  }
}

/** Runs `samsa status` after a delay, and returns the subjects of its problems. */
async function problemsAfter(afterMs: number): Promise<string> {
  await sleep(afterMs)
  const { stdout, stderr } = await runChild(process.execPath, [
    options.program,
    'status',
    '--bootstrap',
    bootstrap,
    '--json',
  ])
  return stdout === ''
    ? stderr.trim()
    : (JSON.parse(stdout) as { problems: string[] }).problems.map((problem) => problem.split(/[:.]/)[0]).join('; ') ||
        'healthy'
}

/** Removes the faults and the probations. Messages that are still delayed can start another probation. */
async function heal(): Promise<boolean> {
  const results = await Promise.allSettled(ids.map((id) => command(id, { heal: 'all' })))
  return results.every(({ status }) => status === 'fulfilled') && (await problemsAfter(2000)) === 'healthy'
}

function inject(row: Row, controller: number, nodes: Nodes): unknown {
  const [b = 0, c = 0] = ids.filter((id) => id !== controller)
  return row.inject({ hosts, nodes, ...(row.isOnController ? { node: controller, peer: b } : { node: b, peer: c }) })
}

async function measureOperations(row: Row, _: string, nodes: Nodes, isSamsa: boolean): Promise<string> {
  const folder = 'test/bench/partial-faults'
  const commands = {
    Java: options.java && ['java', '-XX:TieredStopAtLevel=1', ...classPath(options.java), `${folder}/Operations.java`],
    librdkafka: options.librdkafka && [options.librdkafka, `${folder}/operations.py`],
  }
  const clients = []
  for (const [name, words] of Object.entries(commands)) {
    if (!words) continue
    await Promise.all([prepare(name), prepare(`${name}-idle`)])
    clients.push({ name, ...(await startOperations(words, name, options.logs)) })
  }
  if (clients.length === 0) throw new Error('--operations needs --java or --librdkafka')
  const quietAt = Date.now()
  await sleep(3000)
  const client = clientOf(...ids)
  const { leaderId } = await describeQuorum(client, 10_000).finally(() => client.close())
  const faultAt = Date.now()
  const end = await inject(row, leaderId, nodes)
  await sleep(Number(options.seconds) * 1000)
  const lines = clients.map(({ name, pauses, stop }) => {
    const beforeMs = Math.max(...[...pauses(quietAt, faultAt).values()].map(({ ms }) => ms))
    const limitMs = row.limitMs + (name === 'librdkafka' ? librdkafkaLookupMs : 0)
    const cells = [...pauses(faultAt, Date.now())].map(([operation, { ms, isStuck }]) => {
      if (isSamsa && ms > limitMs) process.exitCode = 1
      return `${operation} ${ms} ms${ms <= limitMs ? '' : isStuck ? ' (STUCK)' : ' (MISSED)'}`
    })
    stop()
    return `\n  ${name}: ${cells.join(', ')}; at most ${beforeMs} ms before the fault`
  })
  hosts.heal()
  if (typeof end === 'function') await end()
  return `longest pauses after ${new Date(faultAt).toISOString()}${lines.join('')}`
}

async function measure(row: Row, topic: string, nodes: Nodes, isSamsa: boolean): Promise<string> {
  const controller = await prepare(topic)
  const stop = await (options.librdkafka === undefined ? withWriters : withLibrdkafka)(topic)
  await sleep(isSamsa ? 1500 : 5000)
  const faultAt = Date.now()
  const end = await inject(row, controller, nodes)
  const [status] = await Promise.all([isSamsa ? problemsAfter(4500) : '', sleep(Number(options.seconds) * 1000)])
  const endAt = Date.now()
  const partitions = await stop()
  hosts.heal()
  if (typeof end === 'function') await end()
  if (isSamsa) await until('the cluster is healthy', heal, 60_000)
  const worstP50 = (from: number, to: number) =>
    Math.max(
      ...partitions.map((writes) =>
        median(
          writes
            .filter(({ sentAt }) => sentAt > from && sentAt < to)
            .map(({ sentAt, ackedAt = Infinity }) => ackedAt - sentAt),
        ),
      ),
    )
  const gapMs = Math.round(Math.max(...partitions.map((writes) => longestGap(writes, faultAt, endAt))))
  const latencies = `p50 ${worstP50(faultAt - 1000, faultAt - 100).toFixed(0)} ms before, ${worstP50(faultAt + 5000, endAt - 500).toFixed(0)} ms after 5 s`
  return `${gapMs} ms without writes${isSamsa && gapMs > row.limitMs ? ' (MISSED)' : ''}; ${latencies}; ${status}`
}

async function runSuite(kafkaLibs: string | undefined): Promise<void> {
  const rows = (suites[options.suite] ?? []).filter(({ name }) => new RegExp(options.only).test(name))
  // A fault moves the coordinators, and every node must have some before the next one.
  for (const part of options.operations ? rows.map((row) => [row]) : [rows]) await runCluster(part, kafkaLibs)
}

async function runCluster(rows: readonly Row[], kafkaLibs: string | undefined): Promise<void> {
  const nodes = await startNodes(hosts, { program: options.program, ...(kafkaLibs === undefined ? {} : { kafkaLibs }) })
  try {
    for (const [index, row] of rows.entries()) {
      const result = await (options.operations ? measureOperations : measure)(
        row,
        `topic-${index}`,
        nodes,
        kafkaLibs === undefined,
      )
      console.log(`${kafkaLibs === undefined ? 'Samsa' : 'Kafka'}, ${row.name}: ${result}`)
    }
  } finally {
    if (options.logs) for (const id of ids) console.error(nodes.logOf(id).replace(/^/gm, `${id} `))
    await nodes.end()
  }
}

if (options.namespaces === undefined) {
  hosts.create()
  const again = [process.execPath, ...process.argv.slice(1), '--namespaces', hosts.prefix]
  process.on('SIGINT', () => undefined)
  process.exitCode = spawnSync('ip', hosts.on('clients', ...again), { stdio: 'inherit' }).status ?? 1
  hosts.remove()
} else {
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1))
  if (options.program !== 'none') await runSuite(undefined)
  if (options['kafka-libs'] !== undefined) await runSuite(options['kafka-libs'])
  process.exit()
}
