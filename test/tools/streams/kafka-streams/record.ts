/**
 * Records the results of Kafka Streams. Run it with Node.js 22.18 or later whenever histories.ts generates other input:
 *
 *     CLASSPATH='KAFKA/libs/*' node test/tools/streams/kafka-streams/record.ts
 *
 * The class path needs kafka-streams-test-utils. The committed results are from Kafka 4.4.0, with one line per seed.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { brotliCompressSync } from 'node:zlib'
import { range } from '../../../support/range.ts'
import { historyOf } from './histories.ts'

const folder = 'test/tools/streams/kafka-streams'
const lines = range(2000).map((seed) => {
  const { operator, sizeMs, everyMs, graceMs, before, records } = historyOf(seed)
  const inputs = records.map(({ topic, key, value, time }) => `${topic} ${key} ${value} ${time}`)
  return [`${operator} ${sizeMs} ${everyMs} ${graceMs} ${before}`, ...inputs].join(';')
})
const state = mkdtempSync(join(tmpdir(), 'kafka-streams-'))
try {
  const results = execFileSync('java', ['-Dlog4j2.level=OFF', `${folder}/Recorder.java`, state], {
    input: lines.join('\n'),
    maxBuffer: 1 << 28,
  })
  writeFileSync(`${folder}/results.txt.br`, brotliCompressSync(results))
} finally {
  rmSync(state, { recursive: true })
}
