/** `samsa node start` with and without --kafka-env. */
import t from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { runChild, startChild } from '../../../support/children.ts'
import { program, removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

const variables = { KAFKA_NODE_ID: '7', KAFKA_HEAP_OPTS: '-Xmx1g', KAFKA_MAX_REQUEST_SIZE: '1' }

/** Starts a node, and returns its warnings and its id. */
async function start(t, ...flags: string[]) {
  const folder = await temporaryFolder()
  const args = [program, 'node', 'start', '--data', folder, '--set', 'listeners=PLAINTEXT://127.0.0.1:0', ...flags]
  const child = await startChild(process.execPath, args, { env: variables })
  t.teardown(async () => {
    child.process.kill('SIGKILL')
    await child.ended
    await removeFolder(folder)
  })
  await until('the node is ready', () => child.stdout().includes('node is ready"}\n'))
  const lines = child
    .stdout()
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line))
  const warnings = lines.filter(({ msg }) => msg.startsWith('ignoring'))
  return { warnings, nodeId: lines.find(({ msg }) => msg === 'node is ready').nodeId }
}

t.test('with --kafka-env, the variables apply, and one warning lists those that do not', async (t) => {
  assertMatch(t, await start(t, '--kafka-env'), {
    nodeId: 7,
    warnings: [{ irrelevant: ['KAFKA_HEAP_OPTS'], unknown: [/^KAFKA_MAX_REQUEST_SIZE/] }],
  })
})

t.test('without --kafka-env, one warning lists the variables that would apply', async (t) => {
  assertMatch(t, await start(t), { nodeId: 1, warnings: [{ variables: ['KAFKA_NODE_ID'], msg: /--kafka-env/ }] })
})

t.test('the error for conflicting configs names the environment variables that set them', async (t) => {
  const env = { KAFKA_NODE_ID: '1', KAFKA_BROKER_ID: '2' }
  assertMatch(t, await runChild(process.execPath, [program, 'node', 'start', '--kafka-env'], { env }), {
    code: 2,
    stderr: /node\.id \(1\) and broker\.id \(2\) differ.*\(from KAFKA_BROKER_ID, KAFKA_NODE_ID\)/,
  })
})
