/** Tests the comparison of responses, and that each accepted difference is documented. Needs no Kafka. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { compare, flatten } from './comparison.ts'
import { explains, explanations } from './explanations.ts'

const differences = (samsa: object, kafka: object) => {
  const transcript = (response: object) => new Map([['step', flatten(response, new Map())]])
  return compare(transcript(samsa), transcript(kafka))
}

t.test('each accepted difference cites a row of docs/reference/kafka-differences.md', async (t) => {
  const page = readFileSync('docs/reference/kafka-differences.md', 'utf8')
  t.strictSame(
    explanations.filter(({ row }) => !page.includes(`\n| ${row} |`)),
    [],
  )
})

t.test('ignores the order of named elements, and the values of generated ids', async (t) => {
  const [a, b] = [{ name: 'a' }, { name: 'b' }]
  t.strictSame(differences({ topics: [a, b], producerId: 1 }, { topics: [b, a], producerId: 2 }), [])
})

t.test('reports changed values, unset ids and duplicate elements as unexplained', async (t) => {
  const found = differences(
    { errorCode: 3, producerId: -1, topics: [{ name: 'a' }, { name: 'a' }] },
    { errorCode: 0, producerId: 2, topics: [{ name: 'a' }] },
  )
  t.strictSame(found, [
    { step: 'step', field: 'errorCode', samsa: '3', kafka: '0' },
    { step: 'step', field: 'producerId', samsa: '-1', kafka: '<set>' },
    { step: 'step', field: "topics[a'].name", samsa: '"a"', kafka: undefined },
  ])
  t.notOk(found.some((difference) => explanations.some((explanation) => explains(explanation, difference))))
})
