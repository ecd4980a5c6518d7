/**
 * `npm run test:kafka`: runs the same protocol scenarios against one node of Samsa and one of Apache Kafka, and fails
 * on any difference between their responses that docs/reference/kafka-differences.md does not explain. It also records
 * Kafka's responses for replay.long.test.ts.
 */
import { installKafka, startKafka } from '../../bench/apache-kafka.ts'
import { compare } from './comparison.ts'
import { explains, explanations, judge } from './explanations.ts'
import { recordingPath, writeRecording } from './recording.ts'
import { configsOfBoth, responsesOfSamsa, runScenarios } from './scenarios.ts'

const libs = await installKafka()
if (libs === undefined) {
  console.error('Apache Kafka cannot be started. Install Java 17 or newer, and Maven.')
  process.exit(1)
}
const samsa = await responsesOfSamsa()
const kafka = await runScenarios(await startKafka(libs, 1, configsOfBoth))
writeRecording(kafka)
console.log(`Recorded Kafka's responses in ${recordingPath}.`)

const differences = compare(samsa, kafka)
const { unexplained, obsolete } = judge(differences)
for (const { step, field, samsa: ours = 'missing', kafka: theirs = 'missing' } of unexplained)
  console.log(`Failed: ${step}: ${field} is ${ours} in Samsa, but ${theirs} in Kafka`)
for (const explanation of explanations) {
  const count = differences.filter((difference) => explains(explanation, difference)).length
  console.log(
    obsolete.includes(explanation)
      ? `Failed: no difference matches ${explanation.step} ${explanation.field}; remove the explanation`
      : `Explained by "${explanation.row}": ${count} fields`,
  )
}
const failedSteps = new Set(unexplained.map(({ step }) => step)).size
console.log(`Responses: ${samsa.size - failedSteps} passed, ${failedSteps + obsolete.length} failed`)
process.exitCode = failedSteps + obsolete.length === 0 ? 0 : 1
