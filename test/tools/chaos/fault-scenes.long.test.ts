/** Runs one table of faults and repairs against a local cluster and a test cluster, and inspects their nodes. */
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import t from 'tap'
import { injectFaults } from '../../../lib/client/admin/faults.ts'
import { describeFault } from '../../../lib/common/fault-text.ts'
import { queryNodes } from '../../../lib/tools/local-cluster/node-client.ts'
import { acceptsConnections } from '../../../lib/tools/local-cluster/readiness.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { commandsWith } from '../../support/commands.ts'
import { removeClusterFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { warningsOf } from '../../support/warnings.ts'

t.setTimeout(900_000)

interface Result {
  /** The state or the faults of each node. They are sorted if the scene does not select its nodes by id. */
  readonly nodes?: readonly string[]
  /** The errors and the warnings. */
  readonly messages?: readonly string[]
}

interface Scene extends Result {
  /** Each step has an action, a target and options, such as `kill all for=1s`. */
  readonly steps: readonly string[]
  /** The differences of a test cluster, which released tests may rely on. */
  readonly inProcess?: Result
}

const isolated = 'cut off from all nodes'

const scenes: readonly Scene[] = [
  { steps: ['kill all for=1s'] },
  { steps: ['kill leader:orders/0', 'kill leader:orders/0'], nodes: ['down', 'down', 'well'] },
  { steps: ['kill controller', 'pause controller'], nodes: ['down', 'paused', 'well'] },
  { steps: ['kill leader:orders/1', 'start leader:orders/1'] },
  { steps: ['pause coordinator:billing', 'resume coordinator:billing'] },
  { steps: ['isolate controller', 'heal controller'] },
  { steps: Array.from({ length: 6 }, () => ['pause random', 'resume random']).flat() },
  { steps: ['pause random', 'pause random'], nodes: ['paused', 'paused', 'well'] },
  { steps: ['kill random', 'start random'] },
  { steps: ['link 1,2 reject'], nodes: ['rejects connections to and from node 2', 'well', 'well'] },
  { steps: ['skew 2 by=+1s', 'link 1,2 for=100ms'], nodes: ['well', 'clock 1.0 s ahead', 'well'] },
  { steps: ['split 1,2/3'], nodes: ['cut off from node 3', 'cut off from node 3', 'cut off from nodes 1 and 2'] },
  { steps: ['split 1/2,3 for=100ms', 'pause 2 for=100ms', 'disk-slow all for=100ms'] },
  {
    steps: ['kill first', 'kill leader:orders/6', 'kill leader:none/0', 'kill 1 for=5'],
    messages: [
      'error: "first" is not a node.',
      'error: topic "orders" has no partition 6: its partitions are 0 to 5.',
      'error: topic "none" does not exist.',
      'error: "5" is not a valid time for --for.',
    ],
  },
  {
    steps: ['isolate 3', 'pause 3', 'resume 3'],
    nodes: ['well', 'well', isolated],
    inProcess: {
      messages: [
        `warning: resuming node 3 also ends its other faults, unlike "samsa chaos resume". Use chaos('heal') for that.`,
      ],
    },
  },
  {
    steps: ['pause leader:orders'],
    messages: ['error: topic "orders" has 6 partitions.'],
    inProcess: {
      nodes: ['paused', 'well', 'well'],
      messages: [
        'warning: topic "orders" has 6 partitions. Partition 0 is used. Specify one, such as leader:orders/0.',
      ],
    },
  },
  {
    steps: ['resume random'],
    messages: ['error: no node is paused, so "random" cannot choose one.'],
    inProcess: { messages: ['warning: no node is paused, so "random" cannot choose one. Nothing was changed.'] },
  },
  {
    steps: ['isolate 3 reject'],
    messages: [`error: unknown option '--reject'`],
    inProcess: {
      nodes: ['well', 'well', isolated],
      messages: [`warning: chaos('isolate') ignores the option "reject". Its options are in, out, for.`],
    },
  },
  {
    steps: ['kill 3', 'isolate 3', 'pause 3', 'kill 3 for=100ms'],
    nodes: ['well', 'well', 'down'],
    messages: ['error: node 3 is not running.', 'error: node 3 is not running.'],
    inProcess: {
      messages: [
        'warning: node 3 is not running, so it ignores the fault.',
        'warning: node 3 is not running, so it ignores the fault.',
        'warning: "for" also starts node 3, which was already down, unlike "samsa chaos".',
      ],
    },
  },
  {
    steps: ['pause 3', 'start 3'],
    nodes: ['well', 'well', 'paused'],
    messages: ['error: node 3 is paused.'],
    inProcess: {
      nodes: ['well', 'well', 'paused'],
      messages: [`warning: node 3 stays paused. Use chaos('resume') for it.`],
    },
  },
]

type Step = (action: string, target: string, options: readonly (readonly string[])[]) => Promise<readonly string[]>

async function stateOf(port: number): Promise<string> {
  if (!(await acceptsConnections('127.0.0.1', port, 1000))) return 'down'
  return queryNodes([{ host: '127.0.0.1', port }], 1000, (client) => injectFaults(client, {})).then(
    (faults) => faults.map(describeFault).join() || 'well',
    () => 'paused',
  )
}

async function play(t, bootstrap: string, step: Step, expectedOf: (scene: Scene) => Result): Promise<void> {
  const brokers = bootstrap.split(',').map((address) => ({ host: '127.0.0.1', port: Number(address.split(':')[1]) }))
  const isInSync = (broker) =>
    queryNodes([broker], 1000, (client) => client.topic('orders')).then(
      ({ partitions }) => partitions.every(({ isr }) => isr.length === 3),
      () => false,
    )
  for (const scene of scenes) {
    await until('all replicas are in sync', async () => (await Promise.all(brokers.map(isInSync))).every(Boolean))
    const seen = { nodes: [] as string[], messages: [] as string[] }
    for (const [action, target, ...options] of scene.steps.map((line) => line.split(' ')))
      seen.messages.push(
        ...(await step(
          action,
          target,
          options.map((option) => option.split('=')),
        )),
      )
    const { nodes = ['well', 'well', 'well'], messages = [] } = expectedOf(scene)
    // A busy node can look paused for a moment. The comparison below reports a lasting difference.
    const isExpected = async () => {
      seen.nodes = await Promise.all(brokers.map(({ port }) => stateOf(port)))
      if (/random|controller|:/.test(scene.steps.join())) seen.nodes.sort()
      return isDeepStrictEqual(seen.nodes, nodes)
    }
    await until('the nodes have the expected states', isExpected, 20_000).catch(() => undefined)
    t.strictSame(seen, { nodes, messages }, scene.steps.join('; '))
    for (const repair of ['resume', 'heal', 'start']) await step(repair, 'all', [])
  }
}

// With Kafka's timing, a killed node keeps its roles for seconds, so a fault that does not wait would hit it again.

t.test('samsa chaos', async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeClusterFolder(folder))
  const { run, output } = commandsWith(() => ({ env: { SAMSA_BOOTSTRAP: '', SAMSA_DIR: join(folder, 'c') } }))
  const { bootstrap } = JSON.parse(await output('up --port 0 --kafka-timing --json'))
  await output('topic create orders --partitions 6')
  const step: Step = async (action, target, options) => {
    const flags = options.flatMap(([name, ...value]) => (name === 'by' ? value : [`--${name}`, ...value]))
    const words = ['chaos', action, action === 'link' ? target.replace(',', ' ') : target, ...flags]
    const { code, stderr } = await run(words.join(' '))
    return code === 0 ? (stderr.match(/^Warning: .*/gm) ?? []) : [stderr.split('\n')[0].replace(/^\w+:/, 'error:')]
  }
  await play(t, bootstrap, step, (scene) => scene)
})

t.test('cluster.chaos()', async (t) => {
  const cluster = await createCluster({ nodes: 3, kafkaTiming: true, topics: { orders: { partitions: 6 } } })
  t.teardown(() => cluster.stop())
  const step: Step = (action, target, options) => {
    const values = Object.fromEntries(options.map(([name, value = true]) => [name, value]))
    return warningsOf(() => cluster.chaos(action, target, values)).then(
      (warnings) => warnings.map((warning) => `warning: ${warning}`),
      (error) => [`error: ${error.message.split('\n')[0].replace('"for"', '--for')}`],
    )
  }
  await play(t, cluster.bootstrap, step, (scene) => scene.inProcess ?? scene)
})

t.test('a test cluster accepts a role that cannot move, and a random node that is paused, with warnings', async (t) => {
  const cluster = await createCluster({ nodes: 3, kafkaTiming: true, topics: { one: { replicas: 1 } } })
  t.teardown(() => cluster.stop())
  await cluster.chaos('kill', 'leader:one/0')
  const [warning] = await warningsOf(() => cluster.chaos('kill', 'leader:one/0'))
  t.equal(
    warning.replace(/node \d/, 'node N'),
    '"leader:one/0" selects node N, which is down, because no other node has taken over.',
  )
  await cluster.chaos('start', 'all')
  await cluster.chaos('pause', 'all')
  t.strictSame(await warningsOf(() => cluster.chaos('kill', 'random')), [
    'no node is running, so "random" cannot choose one. Node 1, which is paused, is used.',
  ])
})

t.test('overlapping calls of a test cluster select different random nodes', async (t) => {
  const cluster = await createCluster({ nodes: 3, kafkaTiming: true })
  t.teardown(() => cluster.stop())
  for (let round = 0; round < 4; round++) {
    const killAll = () => Promise.all([0, 1, 2, 3].map(() => cluster.chaos('kill', 'random')))
    t.strictSame(await warningsOf(killAll), ['no node is running, so "random" cannot choose one. Nothing was changed.'])
    await cluster.chaos('start', 'all')
  }
})
