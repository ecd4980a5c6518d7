/**
 * `node bin/build/run.js test/tools/topic-copy/real-clients.bench.ts --bootstrap HOST:PORT`: checks `samsa topic copy`
 * on a running cluster, which can be Apache Kafka. It needs kcat, Java, Maven and `npm run build:test`.
 *
 * The Java client and librdkafka write a source, whose partitions are increased halfway. After the copy, they write
 * each key to the target, where it must arrive behind its history. `--copies N` then adds random copies.
 */
import assert from 'node:assert/strict'
import { parseArgs } from 'node:util'
import { keepProcessAlive } from '../../../lib/common/system-deps.ts'
import { classPath, installKafka } from '../../bench/apache-kafka.ts'
import { runChild, stdoutOf } from '../../support/children.ts'
import { range } from '../../support/range.ts'
import { copiesOn } from './copies.ts'
import { checkRandomCopy } from './model.ts'

const { values: options } = parseArgs({
  options: { bootstrap: { type: 'string' }, copies: { type: 'string', default: '0' } },
})
// The client's timers do not keep a process alive.
keepProcessAlive()
const copies = copiesOn(options.bootstrap)
const libs = await installKafka(['kafka-tools'])
const keys = range(2000).map((index) => `${'ключ-'.slice(0, index % 6)}${index}`)

const producers = {
  murmur2: (topic: string) => [
    'java',
    [
      '-Dfile.encoding=UTF-8',
      ...classPath(libs),
      'org.apache.kafka.tools.ConsoleProducer',
      ...`--bootstrap-server ${options.bootstrap} --topic ${topic} --property parse.key=true`.split(' '),
    ],
  ],
  crc32: (topic: string) => ['kcat', ['-P', '-b', options.bootstrap, '-t', topic, '-K', '\t']],
}

for (const [partitioner, producer] of Object.entries(producers))
  for (const partitions of [2, 7, 12]) {
    const source = `real-${partitioner}-${partitions}-${Date.now()}`
    const target = `${source}-copy`
    const produce = async (topic: string, value: string) =>
      stdoutOf(
        partitioner,
        await runChild(...producer(topic), { input: keys.map((key) => `${key}\t${value}\n`).join('') }),
      )
    await copies.admin.createTopic(source, { partitions: 3 })
    await produce(source, 'old')
    await copies.admin.createPartitions(source, 5)
    await produce(source, 'grown')
    const { code, stderr, report } = await copies.copy(`${source} ${target} -p ${partitions}`)
    assert.deepEqual([code, report.partitioner, report.warnings], [0, partitioner, []], stderr)
    await produce(target, 'new')
    const histories = (await copies.logs(target)).flatMap((log) => {
      const byKey = new Map()
      for (const { key, value } of log) byKey.set(String(key), `${byKey.get(String(key)) ?? ''}${value};`)
      return [...byKey.values()]
    })
    assert.deepEqual(histories, Array(keys.length).fill('old;grown;new;'))
    console.log(`${partitioner}, ${partitions} partitions: all ${keys.length} keys arrived behind their history`)
    await Promise.all([source, target].map((name) => copies.admin.deleteTopic(name)))
  }

const first = Math.floor(Date.now() / 1000)
for (const seed of range(first, first + Number(options.copies)))
  console.log(`seed ${seed}: ok ${[...new Set(await checkRandomCopy(copies, seed))].join(', ')}`)
await copies.close()
process.exit()
