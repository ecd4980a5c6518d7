/** Compares Samsa's responses with Kafka's. After a change of a scenario, `npm run test:kafka` records them again. */
import t from 'tap'
import { compare } from './comparison.ts'
import { judge } from './explanations.ts'
import { readRecording } from './recording.ts'
import { responsesOfSamsa } from './scenarios.ts'

t.test("differs from Kafka's recorded responses only in the documented ways", async (t) => {
  t.strictSame(judge(compare(await responsesOfSamsa(), readRecording())).unexplained, [])
})
