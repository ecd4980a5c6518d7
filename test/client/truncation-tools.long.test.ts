/**
 * Checks that everything built on the consumer (mirrors, streams, sinks, the REST proxy and commands) reads the records
 * that are written after a truncation.
 */
import { join } from 'node:path'
import t from 'tap'
import { clientDeps, openCluster } from '../../lib/client/api/open-cluster.ts'
import { Consumer, text } from '../../lib/client/index.ts'
import { settingValues } from '../../lib/tools/connect/settings.ts'
import { runSink } from '../../lib/tools/connect/sink-task.ts'
import { ConnectState, stateSettings } from '../../lib/tools/connect/state.ts'
import { defineSink } from '../../lib/tools/connect/types.ts'
import { Kafka } from '../../lib/web/http/kafka.ts'
import { RestConsumer } from '../../lib/web/http/rest/consumer.ts'
import { MemoryAccount } from '../../lib/io/memory-pool.ts'
import { Mirror } from '../../lib/tools/mirror/mirror.ts'
import { silentLogger } from '../../lib/node/start/process/logger.ts'
import { systemClock } from '../../lib/common/system-deps.ts'
import { program as streamProgram } from '../../lib/tools/streams/program.ts'
import { type Child, startChild } from '../support/children.ts'
import { createPatientCluster } from '../support/patient-cluster.ts'
import { program, removeFolder, temporaryFolder } from '../support/node-process.ts'
import { until } from '../support/waiting.ts'
import { TruncatingTopic, uncleanTopicSettings } from './truncating-topic.ts'
import type { Reader } from './side-by-side.ts'

const cluster = await createPatientCluster({
  nodes: 3,
  topics: { t: uncleanTopicSettings, mirrored: { replicas: 3 }, streamed: { replicas: 3 } },
})
const { bootstrap: bootstrapServers } = cluster
const folder = await temporaryFolder()
const clients = [openCluster({ bootstrapServers }), openCluster({ bootstrapServers })] as const
t.teardown(async () => {
  for (const client of clients) client.close()
  await cluster.stop()
  await removeFolder(folder)
})

/** Wraps a background task, whose results appear in `values`, as a reader. */
function running(
  values: string[],
  begin: () => { readonly done: Promise<unknown>; readonly end: () => unknown },
): Reader {
  let current: ReturnType<typeof begin> | undefined
  return {
    values,
    start: () => {
      current = begin()
      current.done.catch((error: unknown) => values.push(`! ${String(error)}`))
      return Promise.resolve()
    },
    stop: async () => {
      await current?.end()
      await current?.done
    },
  }
}

/** Consumes a topic into an array until the test ends. */
function contentOf(topic: string): string[] {
  const values: string[] = []
  const consumer = new Consumer({
    bootstrapServers,
    topics: [topic],
    value: text,
    autoOffsetReset: 'earliest',
    isolation: 'read-committed',
  })
  t.teardown(() => consumer.close())
  void (async () => {
    for await (const { value } of consumer) values.push(String(value))
  })()
  return values
}

const mirror = running(contentOf('mirrored'), () => {
  const [source, target] = clients
  const made = new Mirror({
    source,
    target,
    groupId: 'mirror',
    topics: ['t'],
    change: undefined,
    isTransactional: true,
    rename: () => 'mirrored',
    translates: () => false,
    onRetry: () => undefined,
    onProblem: () => undefined,
  })
  return { done: made.run(), end: () => made.close() }
})

const stream = running(contentOf('streamed'), () => {
  const copy = streamProgram('copy', { idleAfter: false })
  copy.stream('t', text).to('streamed', text)
  const ended = new AbortController()
  const done = copy.run({
    bootstrapServers,
    stateDir: join(folder, 'state'),
    signal: ended.signal,
    onMessage: () => {},
  })
  return { done, end: () => ended.abort() }
})

const rows: string[] = []
const sink = running(rows, () => {
  const ended = new AbortController()
  const definition = defineSink({
    name: 'rows',
    classes: [],
    settings: {},
    open: () =>
      Promise.resolve({
        write: (records) => {
          rows.push(...records.map(({ value }) => value.data as string))
          return Promise.resolve()
        },
      }),
  })
  const nothing = (): void => undefined
  const connect = () => openCluster({ bootstrapServers })
  const names = settingValues(stateSettings, new Map())
  const state = new ConnectState(clients[1], names, { changed: nothing, restart: nothing }, silentLogger)
  const texts = new Map(
    Object.entries({
      'connector.class': 'rows',
      topics: 't',
      'value.converter': 'org.apache.kafka.connect.storage.StringConverter',
    }),
  )
  const setup = { name: 'rows', task: 0, logger: silentLogger, clock: systemClock, state, workerGroup: 'w' }
  const done = state
    .start()
    .then(() => runSink(definition, { ...setup, texts, connect, report: nothing, started: nothing }, ended.signal))
    .finally(() => state.close())
  return { done, end: () => ended.abort() }
})

const received: string[] = []
const rest = running(received, () => {
  const address = bootstrapServers.split(',').map((server) => {
    const [host = '', port] = server.split(':')
    return { host, port: Number(port) }
  })
  const kafka = new Kafka({ bootstrap: () => address } as never, { ...clientDeps() } as never)
  const consumer = new RestConsumer(kafka, {
    groupId: 'rest',
    format: 'json',
    offsetReset: 'earliest',
    autoCommit: true,
    maxWaitMs: 500,
    minBytes: 0,
  })
  const account = new MemoryAccount({ progress: () => undefined })
  const poll = { maxBytes: 1 << 20, waitMs: 500, left: new AbortController().signal, isConnected: () => true, account }
  let isOver = false
  const done = (async () => {
    await consumer.subscribe(['t'], undefined)
    while (!isOver)
      for (const record of await consumer.records(poll))
        received.push(String((JSON.parse(record) as { value: number }).value))
  })()
  return {
    done,
    end: async () => {
      isOver = true
      await done
      await consumer.close()
    },
  }
})

/** Runs a `samsa` command as a reader that collects the printed values. */
function command(...args: readonly string[]): Reader {
  const values: string[] = []
  let child: Child | undefined
  return {
    values,
    start: async () => {
      child = await startChild(process.execPath, [program, ...args, '--bootstrap', bootstrapServers])
      let rest = ''
      child.process.stdout?.on('data', (chunk: Buffer) => {
        const lines = (rest + String(chunk)).split('\n')
        rest = lines.pop() ?? ''
        values.push(...lines.map((line) => line.replace(/\D/g, '')).filter((line) => line !== ''))
      })
    },
    stop: async () => {
      child?.process.kill('SIGINT')
      await child?.ended
    },
  }
}

t.test('every consumer-based tool reads each record once after unclean elections and topic recreation', async (t) => {
  const topic = new TruncatingTopic(cluster, 't')
  t.teardown(() => topic.close())
  const readers = {
    mirror,
    stream,
    sink,
    rest,
    'consume --group': command('consume', 't', '--group', 'cli', '--from', 'beginning'),
  }
  const alwaysOn = {
    consume: command('consume', 't'),
    sql: command('sql', 'select _value from t', '--follow'),
  }
  const all = Object.entries({ ...readers, ...alwaysOn })
  const caughtUp = async (last: string | undefined): Promise<void> => {
    for (const [name, { values }] of all)
      await until(`${name} has ${last}; it has ${values.slice(-30).join()}`, () => values.at(-1) === last, 60_000)
  }
  await caughtUp.call(undefined, undefined)
  for (const [, reader] of all) await reader.start()
  await caughtUp((await topic.write(10)).at(-1))
  await topic.cut(10, caughtUp)
  await caughtUp((await topic.write(15)).at(-1))
  await topic.heal()
  await topic.cut(10, async (last) => {
    await caughtUp(last)
    for (const reader of Object.values(readers)) await reader.stop()
  })
  const last = (await topic.write(15)).at(-1)
  for (const reader of Object.values(readers)) await reader.start()
  await caughtUp(last)
  await topic.heal()
  await topic.renew()
  await caughtUp((await topic.write(100)).at(-1))
  const written = Array.from({ length: 160 }, (_, value) => String(value))
  for (const [name, { values }] of all) t.strictSame(values, written, `${name}: ${values.length} records, each once`)
  for (const [, reader] of all) await reader.stop()
})
