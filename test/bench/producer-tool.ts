/** Runs `kafka-producer-perf-test` with its default settings, which is the first benchmark that most users try. */
import { runChild, stdoutOf } from '../support/children.ts'
import { classPath, installKafka } from './apache-kafka.ts'
import type { Target } from './target.ts'
import { type Trial, withCpu, withTopic, type Workload, type WorkloadSettings } from './workloads.ts'

/** Each run starts a new JVM, as a user does, so it must be long enough for that JVM to warm up. */
const records = 2_000_000

async function runTool(libs: string, target: Target, topic: string): Promise<Trial> {
  const flags = `--topic ${topic} --num-records ${records} --record-size 100 --throughput -1 --bootstrap-server ${target.addresses.join(',')}`
  const args = ['-Xmx512m', ...classPath(libs), 'org.apache.kafka.tools.ProducerPerformance', ...flags.split(' ')]
  const [output, cpu] = await withCpu(target, async () => stdoutOf('the producer tool', await runChild('java', args)))
  // The tool exits with 0 even if records have failed, but its summary counts only the others.
  const rate = new RegExp(`^${records} records sent, ([\\d.]+) records/sec.* 99th`, 'm').exec(output)?.[1]
  if (rate === undefined) throw new Error(`The producer tool has not sent all records:\n${output}`)
  const cost = (cpu * 1e6) / records
  return { cost, results: { 'records/s': Number(rate), 'CPU µs/record': cost } }
}

export function producerTool({ partitions }: WorkloadSettings): Workload {
  return {
    title: '100 B records (kafka-producer-perf-test with its defaults)',
    async prepare(target) {
      const libs = await installKafka(['kafka-tools'])
      if (libs === undefined) throw new Error('The producer tool needs Java and Maven.')
      return { run: () => withTopic(target, partitions, (topic) => runTool(libs, target, topic)) }
    },
  }
}
