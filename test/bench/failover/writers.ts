/** The producers of the failover benchmark. Each writes one record to a partition on request. */
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import kafkajs from 'kafkajs'
import { Producer } from '../../../lib/client/index.ts'
import { classPath, installKafka } from '../apache-kafka.ts'

export const topic = 'failover'

const shortBackoffs = {
  'linger.ms': 0,
  'retry.backoff.ms': 20,
  'retry.backoff.max.ms': 50,
  'reconnect.backoff.ms': 10,
  'reconnect.backoff.max.ms': 50,
  'topic.metadata.refresh.fast.interval.ms': 50,
}

function writerProcess(command, args) {
  const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  const write = async (partition) => {
    child.stdin.write(`${partition}\n`)
    for (;;) {
      const { value = 'result: exited' } = await lines.next()
      if (value === 'result: ok') return
      if (value.startsWith('result: ')) throw new Error(`${command}: ${value}`)
      console.error(value)
    }
  }
  return { write, end: () => child.kill('SIGKILL') }
}

function librdkafka(servers, { librdkafka: python, debug }, configs) {
  const logging = debug ? { debug: 'broker,topic,metadata,protocol' } : { log_level: 0 }
  return writerProcess(python, ['test/bench/failover/writer.py', servers, JSON.stringify({ ...configs, ...logging })])
}

/** Starts each client. All have their default settings, except for `librdkafka-short-backoffs`. */
export const writers = {
  samsa(bootstrapServers) {
    const producer = new Producer({ bootstrapServers })
    return { write: (partition) => producer.send(topic, { partition, value: 'x' }), end: () => producer.close() }
  },
  'librdkafka-short-backoffs': (servers, options) => librdkafka(servers, options, shortBackoffs),
  librdkafka: (servers, options) => librdkafka(servers, options, {}),
  async java(servers, { debug }) {
    const flags = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', `-Dlog4j2.level=${debug ? 'debug' : 'off'}`]
    return writerProcess('java', [
      ...flags,
      ...classPath(await installKafka()),
      'test/bench/failover/Writer.java',
      servers,
    ])
  },
  async kafkajs(servers, { debug }) {
    const logLevel = kafkajs.logLevel[debug ? 'DEBUG' : 'NOTHING']
    const producer = new kafkajs.Kafka({ brokers: servers.split(','), logLevel }).producer()
    await producer.connect()
    const write = (partition) => producer.send({ topic, messages: [{ partition, value: 'x' }] })
    return { write, end: () => producer.disconnect() }
  },
}
