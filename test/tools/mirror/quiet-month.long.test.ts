/** Takes every tool that has a position through quiet months, by moving the wall clock of an in-process cluster. */
import { appendFile, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { deleteGroups, listGroups } from '../../../lib/client/admin/groups.ts'
import { Consumer, text } from '../../../lib/client/index.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { offsetCommit } from '../../../lib/protocol/schemas/08-offset-commit.ts'
import { json } from '../../../lib/tools/streams/index.ts'
import { program as streamProgram } from '../../../lib/tools/streams/program.ts'
import { startChild } from '../../support/children.ts'
import { commandsWith } from '../../support/commands.ts'
import { program, removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { startSide } from './clusters.ts'

const monthMs = 31 * 86_400_000
let skippedMs = 0
systemClock.now = () => Date.now() + skippedMs

const set = {
  'log.retention.ms': -1,
  'offsets.topic.num.partitions': 1,
  'offsets.retention.check.interval.ms': 200,
  'transaction.remove.expired.transaction.cleanup.interval.ms': 200,
  'producer.id.expiration.check.interval.ms': 200,
}
const topics = { control: {}, in: {}, counted: {}, passed: {}, lines: {}, letters: {}, redriven: {} }
const [main, other] = [await startSide(t, { set, topics }), await startSide(t, { set, topics: { control: {} } })]
const { bootstrapServers } = main
const cwd = await temporaryFolder()
t.teardown(() => removeFolder(cwd))
const env = { SAMSA_BOOTSTRAP: bootstrapServers }
const { output } = commandsWith(() => ({ cwd, env }))
const linesOf = (content: string) => content.split('\n').filter((line) => line !== '')

interface Tool {
  /** Runs until the signal is aborted, and reports errors in `said`. */
  run(signal: AbortSignal, said: string[]): Promise<unknown>
  values(): string[] | Promise<string[]>
  /** The message of the tool if its offsets are gone, as they would be on Apache Kafka after a stopped month. */
  readonly refusal?: string
}

function command(line: string, values?: Tool['values']): Tool {
  let printed = ''
  return {
    values: values ?? (() => linesOf(printed.replaceAll(/[^\d\n]/g, ''))),
    async run(signal, said) {
      // A query has no position, and answers from the start every time.
      if (line.startsWith('sql')) printed = ''
      const words = line.split(' ').map((word) => word.replaceAll('+', ' '))
      const child = await startChild(process.execPath, [program, ...words], { cwd, env: { ...process.env, ...env } })
      child.process.stdout.on('data', (chunk) => (printed += chunk))
      for (const pipe of [child.process.stdout, child.process.stderr])
        pipe.on('data', (chunk) => said.push(String(chunk)))
      signal.addEventListener('abort', () => child.process.kill('SIGINT'))
      await child.ended
    },
  }
}

function consumer(groupId: string, options = {}): Tool {
  const values: string[] = []
  const all = { bootstrapServers, groupId, topics: ['in'], value: text, autoOffsetReset: 'none', ...options }
  return {
    values: () => values,
    refusal: `Group "${groupId}" has no valid offset`,
    async run(signal) {
      await using member = new Consumer({ ...all, signal })
      for await (const record of member) {
        values.push(record.value)
        await member.commit(record)
      }
    },
  }
}

function stream(name: string, build): Tool {
  const app = streamProgram(name, { idleAfter: false })
  build(app.stream('in', text))
  return {
    values: () => main.values(name),
    refusal: `Group "${name}" has no offsets`,
    run: (signal) => app.run({ bootstrapServers, stateDir: cwd, signal, onMessage: () => undefined }),
  }
}

const mirror = (name: string, flags = '') =>
  command(`mirror --to ${other.bootstrapServers} --topics in --rename in=${name} -g ${name}${flags}`, () =>
    other.values(name).catch(() => []),
  )

/** This consumer follows the cluster's retention, so only its running months are safe. */
const ordinary = consumer('ordinary', { autoCommit: false })
const lasting: Record<string, Tool> = {
  consumer: consumer('retained', { retainOffsets: true }),
  'consume --group': { ...command('consume in --group cli --from committed'), refusal: 'has no valid offset' },
  mirror: { ...mirror('renumbered'), refusal: 'has no position there' },
  'mirror --keep-offsets': mirror('exact', ' --keep-offsets'),
  'stream with state': stream('counted', (input) =>
    input
      .keyBy('all', () => 'all')
      .count()
      .to('counted', json()),
  ),
  'stream without state': stream('passed', (input) => input.to('passed', text)),
  sql: command('sql select+_value+from+in --follow'),
  sink: {
    ...command('connect run --port 0 sink.properties source.properties', async () =>
      linesOf(await readFile(join(cwd, 'out'), 'utf8')),
    ),
    refusal: 'have expired or were deleted',
  },
  'source, in the same worker': { run: async () => undefined, values: () => main.values('lines') },
  redrive: { run: async () => undefined, values: () => main.values('redriven') },
}

const written: string[] = []
async function write(): Promise<void> {
  const value = String(written.length + 1)
  written.push(value)
  await Promise.all([main.send('in', value), main.send('letters', value), appendFile(join(cwd, 'input'), `${value}\n`)])
  await output('redrive letters --to redriven --execute')
}

function start(tools: Record<string, Tool>) {
  const ended = new AbortController()
  t.teardown(() => ended.abort())
  const runs = Object.entries(tools).map(([name, tool]) => {
    const said: string[] = []
    return { name, tool, said, done: tool.run(ended.signal, said).catch((error) => said.push(String(error))) }
  })
  return {
    async check(
      t,
      when: string,
      isDone = async (tool: Tool, _said: string) => (await tool.values()).length >= written.length,
    ) {
      for (const { name, tool, said } of runs) {
        await until(`${name} ${when}`, () => isDone(tool, said.join(''))).catch((error) =>
          t.fail(`${error}\n${said.join('')}`),
        )
        t.strictSame(await tool.values(), written, `${name} has each record once ${when}`)
      }
    },
    async stop() {
      ended.abort()
      await Promise.all(runs.map(({ done }) => done))
    },
  }
}

/** Moves the clock, and waits until both clusters have expired the offset of a control group. */
async function expire(skipMs: number): Promise<void> {
  for (const { client } of [main, other]) {
    const partitions = [{ partitionIndex: 0, committedOffset: 0, committedMetadata: '' }]
    const request = {
      groupId: 'control',
      memberId: '',
      retentionTimeMs: skipMs > 0 ? -1 : 1,
      // The mirrors would copy an offset of their topic to the other cluster, possibly after the clock has moved.
      topics: [{ name: 'control', partitions }],
    }
    await (await client.anyBroker()).request(offsetCommit, request, { maxVersion: 4 })
  }
  skippedMs += skipMs
  for (const { offsets } of [main, other])
    await until('the control group expires', async () => (await offsets('control')).length === 0)
}

const allLeft = () =>
  until('all groups are empty', async () =>
    (await listGroups(main.client, 60_000)).every(({ state }) => state === 'Empty'),
  )

t.test('no tool repeats or skips a record after a quiet month, and none restarts without its position', async (t) => {
  const converter = 'value.converter=StringConverter\n'
  await writeFile(join(cwd, 'sink.properties'), `connector.class=FileStreamSink\nfile=out\ntopics=in\n${converter}`)
  await writeFile(
    join(cwd, 'source.properties'),
    `connector.class=FileStreamSource\nfile=input\ntopic=lines\n${converter}`,
  )
  await writeFile(join(cwd, 'out'), '')
  for (const group of ['ordinary', 'retained', 'cli']) await main.commit(group, 'in', 0)
  await write()
  let running = start({ ...lasting, ordinary })
  await running.check(t, 'at first')
  await expire(monthMs)
  await write()
  await running.check(t, 'after running for a month')

  await until('the consumer has committed', async () => (await main.offsets('ordinary'))[0] === 2)
  await expire(monthMs)
  await running.stop()
  await expire(0)
  t.strictSame(await main.offsets('ordinary'), [2], 'a short stop after a quiet month expires nothing')
  await allLeft()
  await expire(monthMs)
  t.strictSame(await main.offsets('ordinary'), [], 'a stopped month expires ordinary offsets')
  await write()
  running = start(lasting)
  await running.check(t, 'after a stop of a month')
  await running.stop()

  await allLeft()
  await deleteGroups(main.client, ['retained', 'cli', 'counted', 'passed', 'connect-sink'], 60_000)
  await deleteGroups(other.client, ['renumbered'], 60_000)
  running = start(Object.fromEntries(Object.entries(lasting).filter(([, { refusal }]) => refusal)))
  await running.check(t, 'when it refuses to start', async ({ refusal }, said) => said.includes(refusal))
  await running.stop()
})
