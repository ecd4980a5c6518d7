/** Tests the plans of `samsa topic apply`, and that applying an export changes nothing. */
import t from 'tap'
import type { ConfigEntry } from '../../../lib/client/admin/configs.ts'
import { parseTopics } from '../../../lib/tools/topics-file/parse.ts'
import { type Plan, planTopics, type TopicState } from '../../../lib/tools/topic-changes/plan.ts'
import { planTable } from '../../../lib/tools/cli/topic/plan-text.ts'
import { topicsFile, topicsYaml } from '../../../lib/tools/topics-file/write.ts'

function topic(name: string, replicas: readonly number[], own: Readonly<Record<string, string>> = {}): TopicState {
  const inherited = { 'cleanup.policy': 'delete', 'retention.ms': '604800000' }
  const entry = (source: ConfigEntry['source']) => (config: readonly [string, string]) => ({
    name: config[0],
    value: config[1],
    source,
    readOnly: false,
    sensitive: false,
    documentation: null,
  })
  const others = Object.entries(inherited).filter(([key]) => !(key in own))
  return { name, replicas, configs: [...others.map(entry('default')), ...Object.entries(own).map(entry('topic'))] }
}

function plan(text: string, states: readonly TopicState[], options: { brokers?: number; prune?: boolean } = {}): Plan {
  const { topics, mistakes } = parseTopics(text)
  if (mistakes.length > 0) throw new Error(JSON.stringify(mistakes))
  return planTopics(topics, new Map(states.map((state) => [state.name, state])), {
    brokers: 3,
    prune: false,
    ...options,
  })
}

/** The rows of the plan, without its heading. */
const rows = (...args: Parameters<typeof plan>): readonly string[] =>
  planTable(plan(...args).steps)
    .split('\n')
    .slice(1)
    .map((row) => row.replaceAll(/ {2,}/g, ' '))

t.test('creates, alters and deletes only what the file declares', async (t) => {
  const text = `
topics:
  new: { partitions: 6, replicas: 3, config: { retention.ms: 1d } }
  plain:
  bigger: { partitions: 12, replicas: 3, config: { cleanup.policy: compact, retention.ms: 5 } }
  same: { partitions: 2 }
  old: { state: absent }
  older: { state: absent }
`
  const states = [
    topic('bigger', [1, 1], { 'retention.ms': '7' }),
    topic('same', [1, 1], { 'retention.ms': '7' }),
    topic('old', [1]),
    topic('foreign', [1]),
  ]
  t.strictSame(rows(text, states), [
    'create new 6 partitions, 3 replicas, retention.ms=86400000',
    'create plain default partitions, default replicas',
    'alter bigger partitions: 2 → 12',
    'alter bigger replicas: 1 → 3',
    'alter bigger cleanup.policy: delete → compact',
    'alter bigger retention.ms: 7 → 5',
    'delete old with all its records',
  ])
})

t.test('plans a config change unless the topic itself has the value', async (t) => {
  const text = 'topics: { a: { config: { retention.ms: 7d, cleanup.policy: "delete, compact" } } }'
  t.strictSame(
    rows(text, [topic('a', [1], { 'cleanup.policy': 'compact,delete' })]),
    ['alter a retention.ms: 604800000 (inherited) → 604800000'],
    'an inherited value is set on the topic',
  )
})

t.test('--prune resets configs that the file omits, except for reassignment throttles', async (t) => {
  const own = { 'retention.ms': '7', 'segment.ms': '8', 'leader.replication.throttled.replicas': '0:1' }
  const text = 'topics: { a: { config: { retention.ms: 7 } } }'
  t.strictSame(rows(text, [topic('a', [1], own)]), [])
  t.strictSame(rows(text, [topic('a', [1], own), topic('b', [1], own)], { prune: true }), [
    'alter a segment.ms: 8 → default',
  ])
})

t.test('rejects an impossible change, and plans nothing else for that topic', async (t) => {
  const text = `
topics:
  shrunk: { partitions: 1, config: { retention.ms: 5 } }
  wide: { replicas: 4 }
`
  const { steps, rejections } = plan(text, [topic('shrunk', [1, 1]), topic('wide', [3])])
  t.strictSame(steps, [])
  t.strictSame(
    rejections.map((rejection) => `${rejection.topic} ${rejection.message} ${rejection.advice}`),
    [
      'shrunk has 2 partitions, and cannot have fewer. Write "partitions: 2", or copy the topic with "samsa topic copy SOURCE TARGET --partitions 1".',
      'wide needs 4 replicas, but only 3 brokers are alive. Start more nodes, or write "replicas: 3".',
    ],
  )
  t.strictSame(
    plan('topics: { a: { replicas: 3 } }', [topic('a', [3])], { brokers: 2 }).rejections,
    [],
    'one broker is down',
  )
})

t.test('warns that adding partitions to a compacted topic changes its key-to-partition mapping', async (t) => {
  const compacted = topic('a', [1], { 'cleanup.policy': 'compact,delete' })
  t.strictSame(plan('topics: { a: { partitions: 2 } }', [compacted]).movedKeys, ['a'])
  t.strictSame(plan('topics: { a: { partitions: 1 } }', [compacted]).movedKeys, [])
  t.strictSame(plan('topics: { a: { partitions: 2 } }', [topic('a', [1])]).movedKeys, [])
})

t.test('applying an exported file changes nothing', async (t) => {
  const states = [
    topic('orders', [3, 3], {
      'cleanup.policy': 'compact,delete',
      'flush.ms': '9223372036854775807',
      'min.cleanable.dirty.ratio': '0.10',
      preallocate: 'true',
    }),
    topic('1.5', [1]),
    topic('null', [1, 2]),
  ]
  const file = topicsFile(states)
  t.equal(
    topicsYaml(file),
    `topics:
  "1.5":
    partitions: 1
    replicas: 1
  "null":
    partitions: 2
  orders:
    partitions: 2
    replicas: 3
    config:
      cleanup.policy: compact,delete
      flush.ms: 9223372036854775807
      min.cleanable.dirty.ratio: "0.10"
      preallocate: true
`,
  )
  for (const text of [topicsYaml(file), JSON.stringify(file)])
    t.strictSame(plan(text, states, { prune: true }), { steps: [], rejections: [], movedKeys: [] })
})
