/**
 * Records the results of Kafka Streams. Run it with Node.js 22.18 or later whenever histories.ts generates other input:
 *
 *     CLASSPATH='KAFKA/libs/*' node test/tools/streams/kafka-streams/record.fixture.ts
 *
 * The class path needs kafka-streams-test-utils. The committed results are from Kafka 4.4.0.
 * With a seed as its argument, it only prints the results of that history.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { range } from '../../../support/range.ts'
import { historyOf } from './histories.ts'
import { lineOf, resultsFile } from './results.ts'

const folder = 'test/tools/streams/kafka-streams'
const shownSeed = process.argv[2]
const lines = (shownSeed === undefined ? range(2000) : [Number(shownSeed)]).map((seed) => {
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
  const recorded = results.toString().split('\n').slice(0, -1)
  if (shownSeed !== undefined) console.log(recorded[0])
  else writeFileSync(resultsFile, recorded.map((line, seed) => `${lineOf(seed, line.split(';'))}\n`).join(''))
} finally {
  rmSync(state, { recursive: true })
}
