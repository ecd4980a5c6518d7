/**
 * A chaos run on any Kafka cluster: the workload, the readers and the checker of `samsa chaos run`, with faults that a
 * command injects. It shows that the client is sound elsewhere too.
 *
 *   node dist-test/tools/chaos/peer-run.bench.js --brokers 127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094 \
 *     --control 'kafka {action} {node}' --seconds 60
 *
 * The actions are kill, pause, resume, stop and start; nodes count from 1. `stop` must return after the process has
 * ended; `start` may return before the node is ready.
 */
import { execFile } from 'node:child_process'
import { createWriteStream } from 'node:fs'
import { parseArgs, promisify } from 'node:util'
import type { Address } from '../../../lib/common/address.ts'
import { parseBootstrap } from '../../../lib/client/bootstrap.ts'
import { Admin } from '../../../lib/client/index.ts'
import { connectTcp } from '../../../lib/client/tcp.ts'
import { defaultRunKinds } from '../../../lib/tools/chaos/core/schedule.ts'
import type { ChaosActions, ProcessState } from '../../../lib/tools/chaos/deps.ts'
import { ChaosRun } from '../../../lib/tools/chaos/run.ts'
import { systemClock, systemRandom } from '../../../lib/common/system-deps.ts'

const { values: options } = parseArgs({
  options: {
    brokers: { type: 'string', default: '127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094' },
    control: { type: 'string', default: 'kafka {action} {node}' },
    faults: { type: 'string', default: 'kill,pause,stop' },
    seconds: { type: 'string', default: '60' },
    rate: { type: 'string', default: '1000' },
    seed: { type: 'string', default: '1' },
    workload: { type: 'string', default: 'records' },
    history: { type: 'string', default: 'peer-run.jsonl' },
  },
})

const addresses = parseBootstrap(options.brokers)
if (typeof addresses === 'string') throw new Error(addresses)
const brokers = addresses.map((address, at) => ({ id: at + 1, ...address }))
const states = new Map<number, ProcessState>(brokers.map(({ id }) => [id, 'running']))

const run = promisify(execFile)
const act = (action: string, state: ProcessState) => async (node: number) => {
  const command = options.control.replace('{action}', action).replace('{node}', String(node))
  states.set(node, state)
  await run('/bin/sh', ['-c', command])
}
/**
 * Starts a node and waits until it is ready, which may take Kafka a minute. Injecting a fault into the next node any
 * earlier would leave the cluster without a majority.
 */
const start = async (node: number): Promise<void> => {
  await act('start', 'running')(node)
  const { host, port } = brokers[node - 1] as Address
  await using admin = new Admin({ bootstrapServers: `${host}:${port}`, timeoutMs: 180_000 })
  await admin.describeCluster()
}
const impossible = (): Promise<never> => Promise.reject(new Error('only processes can be hurt here'))
const actions: ChaosActions = {
  kill: act('kill', 'gone'),
  stop: act('stop', 'gone'),
  start,
  pause: act('pause', 'paused'),
  resume: act('resume', 'running'),
  inject: impossible,
  heal: () => Promise.resolve(),
}

const history = createWriteStream(options.history)
const chaos = new ChaosRun(
  {
    workload: options.workload === 'transactions' ? 'transactions' : 'records',
    seed: Number(options.seed),
    durationMs: Number(options.seconds) * 1000,
    kinds: defaultRunKinds.filter((kind) => options.faults.split(',').includes(kind)),
    pauseMs: 5000,
    rate: Number(options.rate),
    partitions: 6,
    topic: `chaos-${Date.now()}`,
    replicas: Math.min(3, brokers.length),
    nodes: brokers.map(({ id }) => id),
    brokers,
    recoveryMs: 120_000,
    isPeer: true,
  },
  {
    client: { connect: connectTcp, clock: systemClock, random: systemRandom },
    actions,
    controller: () => Promise.resolve(undefined),
    processes: () => Promise.resolve(states),
    append: (line) => void history.write(`${line}\n`),
  },
  new AbortController().signal,
)
// Timers alone do not keep the process alive.
const alive = setInterval(() => undefined, 1000)
const verdict = await chaos.run()
clearInterval(alive)
history.end()
console.log(JSON.stringify(verdict, null, 2))
process.exitCode = verdict.result === 'passed' ? 0 : 1
