/** Tests reassignment plans and plan files. */
import t from 'tap'
import { partitionKey } from '../../../../lib/client/topic-partition.ts'
import { parsePlan, planJson } from '../../../../lib/tools/cli/reassign/plan-file.ts'
import type { PlanBroker } from '../../../../lib/client/reassign/placement.ts'
import { type Assignment, type Move, planMoves, type PlanGoal } from '../../../../lib/client/reassign/planner.ts'
import { assertThrows } from '../../../support/assertions.ts'
import { chooseSeed, type Seeded, seeded } from '../../../support/seed.ts'

const brokers = (...ids: readonly number[]): PlanBroker[] => ids.map((id) => ({ id, rack: null }))
const topic = (...replicas: readonly (readonly number[])[]): Assignment[] =>
  replicas.map((ids, partition) => ({ topic: 'a', partition, replicas: ids }))
const balanced: Pick<PlanGoal, 'replicationFactor' | 'isBalanced'> = { replicationFactor: undefined, isBalanced: true }
const keep: typeof balanced = { replicationFactor: undefined, isBalanced: false }

/** Formats moves as `0: 1,2 > 3,2`. */
const shown = (moves: readonly Move[]): string[] =>
  moves.map(({ partition, before, replicas }) => `${partition}: ${before.join()} > ${replicas.join()}`)

t.test('draining a broker moves only its replicas, to the least loaded brokers', async (t) => {
  t.strictSame(shown(planMoves(topic([1, 2], [2, 3], [3, 1], [1, 2]), { brokers: brokers(1, 2, 4), ...keep })), [
    '1: 2,3 > 2,4',
    '2: 3,1 > 1,4',
  ])
  t.strictSame(
    shown(planMoves(topic([1, 2], [2, 1]), { brokers: brokers(1, 2, 3), ...keep })),
    [],
    'an uneven cluster is not rebalanced by draining an empty broker',
  )
})

t.test('changing the replication factor keeps the preferred leader', async (t) => {
  t.strictSame(
    shown(planMoves(topic([1], [2], [1]), { brokers: brokers(1, 2, 3), replicationFactor: 3, isBalanced: false })),
    ['0: 1 > 1,3,2', '1: 2 > 2,3,1', '2: 1 > 1,2,3'],
  )
  t.strictSame(
    shown(
      planMoves(topic([1, 2, 3], [1, 3, 2]), { brokers: brokers(1, 2, 3), replicationFactor: 1, isBalanced: false }),
    ),
    ['0: 1,2,3 > 1', '1: 1,3,2 > 1'],
  )
})

t.test('balancing gives a new broker its share of replicas and preferred leaders', async (t) => {
  const moves = planMoves(topic([1, 2], [2, 1], [1, 2], [2, 1], [1, 2], [2, 1]), {
    brokers: brokers(1, 2, 3),
    ...balanced,
  })
  t.equal(
    moves.reduce((sum, { before, replicas }) => sum + replicas.filter((id) => !before.includes(id)).length, 0),
    4,
    'four of twelve replicas move',
  )
  t.strictSame(shown(planMoves(topic([1, 2], [2, 3], [3, 1]), { brokers: brokers(1, 2, 3), ...balanced })), [])
  t.strictSame(
    shown(planMoves(topic([1, 2, 3], [1, 2, 3], [1, 2, 3]), { brokers: brokers(1, 2, 3), ...balanced })),
    ['0: 1,2,3 > 2,1,3', '1: 1,2,3 > 3,1,2'],
    'only preferred leaders change',
  )
})

t.test('places the replicas of a partition in different racks', async (t) => {
  const racked: PlanBroker[] = [
    [1, 'x'],
    [2, 'x'],
    [3, 'y'],
    [4, 'y'],
  ].map(([id, rack]) => ({ id: Number(id), rack: String(rack) }))
  t.strictSame(shown(planMoves(topic([1]), { brokers: racked, replicationFactor: 2, isBalanced: false })), [
    '0: 1 > 1,3',
  ])
  for (const { replicas } of planMoves(topic([1, 2], [2, 1], [3, 4], [4, 3]), { brokers: racked, ...balanced }))
    t.equal(new Set(replicas.map((id) => (id < 3 ? 'x' : 'y'))).size, 2)
})

/** Generates random assignments on up to six brokers, the last of which may be empty. */
function randomPartitions(random: Seeded, ids: readonly number[]): Assignment[] {
  const factor = 1 + random.below(Math.min(3, ids.length))
  return Array.from({ length: random.below(40) }, (_, partition) => {
    const replicas = new Set<number>()
    while (replicas.size < factor) replicas.add(random.pick(ids))
    return { topic: 'a', partition, replicas: [...replicas] }
  })
}

t.test(
  'every plan has the right number of distinct replicas on allowed brokers, is balanced, and is idempotent',
  async (t) => {
    const random = seeded(chooseSeed())
    const sums = { moves: 0, untouched: 0, racked: 0, balanced: 0, widened: 0, narrowed: 0 }
    for (let round = 0; round < 300; round++) {
      const ids = Array.from({ length: 2 + random.below(5) }, (_, index) => index + 1)
      const partitions = randomPartitions(random, ids.slice(0, 1 + random.below(ids.length)))
      const racks = random.below(2) === 0 ? 0 : 2 + random.below(2)
      const all = ids.map((id): PlanBroker => ({ id, rack: racks === 0 ? null : `rack-${id % racks}` }))
      const factor = random.below(2) === 0 ? undefined : 1 + random.below(ids.length)
      const goal = { brokers: all, replicationFactor: factor, isBalanced: random.below(2) === 0 }
      const moves = planMoves(partitions, goal)
      const say = `SEED=${random.seed}, round ${round}`
      const after = partitions.map(
        (assignment): Assignment => moves.find(({ partition }) => partition === assignment.partition) ?? assignment,
      )
      for (const [index, { replicas }] of after.entries()) {
        const expected = factor ?? partitions[index]?.replicas.length
        if (
          replicas.length !== expected ||
          new Set(replicas).size !== expected ||
          replicas.some((id) => !ids.includes(id))
        )
          throw new Error(`${say}: ${replicas.join()}`)
        const spread = new Set(replicas.map((id) => (racks === 0 ? id : id % racks))).size
        if (
          goal.isBalanced &&
          racks > 0 &&
          spread < Math.min(replicas.length, new Set(ids.map((id) => id % racks)).size)
        )
          throw new Error(`${say}: ${replicas.join()} could be in more racks`)
      }
      const loads = ids.map((id) => after.filter(({ replicas }) => replicas.includes(id)).length)
      if (goal.isBalanced && racks === 0 && Math.max(...loads) - Math.min(...loads) > 1)
        throw new Error(`${say}: loads ${loads.join()}`)
      const again = planMoves(after, goal)
      if (again.length > 0) throw new Error(`${say}: a second plan moves ${shown(again).join('; ')}`)
      sums.moves += moves.length
      sums.untouched += partitions.length - moves.length
      const before = partitions[0]?.replicas.length ?? 0
      if (moves.length === 0) continue
      sums.racked += Number(racks > 0)
      sums.balanced += Number(goal.isBalanced)
      sums.widened += Number(factor !== undefined && factor > before)
      sums.narrowed += Number(factor !== undefined && factor < before)
    }
    t.comment(`SEED=${random.seed}: ${JSON.stringify(sums)}`)
    t.strictSame(
      Object.entries(sums).filter(([, times]) => times === 0),
      [],
      'plans of every kind moved something',
    )
  },
)

/** Applies the plan for the goal, and returns the resulting assignments. */
function planned(partitions: readonly Assignment[], goal: PlanGoal): Assignment[] {
  const moves = new Map(planMoves(partitions, goal).map((move) => [partitionKey(move), move]))
  return partitions.map((assignment) => moves.get(partitionKey(assignment)) ?? assignment)
}

/** Creates a topic whose three replicas rotate over the brokers 1 to 3. */
const onThreeBrokers = (name: string, sizes: readonly number[]): Assignment[] =>
  sizes.map((sizeBytes, partition) => {
    const replicas = [0, 1, 2].map((index) => 1 + ((partition + index) % 3))
    return { topic: name, partition, replicas, sizeBytes }
  })

const spreadOf = (values: readonly number[]): number => Math.max(...values) - Math.min(...values)

t.test('new brokers get an equal share of the replicas, leaders and bytes of every topic', async (t) => {
  const random = seeded(1)
  for (let round = 0; round < 50; round++) {
    const ids = Array.from({ length: 4 + random.below(4) }, (_, index) => index + 1)
    const sizes = (count: number, maxMb: number) => Array.from({ length: count }, () => random.below(maxMb) * 1e6)
    const topics = [sizes(50, 1), sizes(20 + random.below(20), 1000), sizes(1 + random.below(9), 300), sizes(1, 300)]
    const goal = { brokers: brokers(...ids), ...balanced }
    const after = planned(
      topics.flatMap((ofTopic, index) => onThreeBrokers(`t${index}`, ofTopic)),
      goal,
    )
    const hosted = ids.map((id) => after.filter(({ replicas }) => replicas.includes(id)))
    const perTopic = (lists: readonly Assignment[][]): number =>
      Math.max(...topics.map((_, i) => spreadOf(lists.map((list) => list.filter((p) => p.topic === `t${i}`).length))))
    const led = ids.map((id) => after.filter(({ replicas }) => replicas[0] === id))
    const bytes = hosted.map((list) => list.reduce((sum, { sizeBytes = 0 }) => sum + sizeBytes, 0))
    t.strictSame(
      {
        replicas: perTopic(hosted) <= 1,
        leaders: perTopic(led) <= 1 && spreadOf(led.map(({ length }) => length)) <= 1,
        bytes: spreadOf(bytes) <= 0.11 * Math.max(...bytes),
        movesOfSecondPlan: shown(planMoves(after, goal)),
      },
      { replicas: true, leaders: true, bytes: true, movesOfSecondPlan: [] },
      `round ${round}`,
    )
  }
})

t.test('balancing by size never puts two replicas of a partition in one rack', async (t) => {
  const racked = ['a', 'b', 'c', 'a', 'b'].map((rack, index) => ({ id: index + 1, rack }))
  const sizes = Array.from({ length: 12 }, (_, partition) => (partition + 1) * 1e8)
  const after = planned(onThreeBrokers('a', sizes), { brokers: racked, ...balanced })
  t.strictSame(
    new Set(
      after.map(({ replicas }) =>
        replicas
          .map((id) => racked[id - 1]?.rack)
          .sort()
          .join(),
      ),
    ),
    new Set(['a,b,c']),
  )
  t.strictSame(
    racked.map(({ id }) => after.filter(({ replicas }) => replicas.includes(id)).length),
    [6, 6, 12, 6, 6],
  )
})

t.test('draining a broker sends its largest replica to the emptiest broker', async (t) => {
  const partitions = [
    [1, 9e9],
    [2, 1e9],
    [3, 1e9],
    [3, 8e9],
  ].map(([id = 0, sizeBytes = 0], partition) => ({ topic: `t${partition}`, partition, replicas: [id], sizeBytes }))
  t.strictSame(shown(planMoves(partitions, { brokers: brokers(1, 2), ...keep })), ['2: 3 > 1', '3: 3 > 2'])
})

t.test('a broker that is down keeps its replicas and gets no new ones while another broker is drained', async (t) => {
  const remaining = [...brokers(1, 2), { id: 4, rack: null, isClosed: true }]
  t.strictSame(shown(planMoves(topic([1, 3], [1, 2], [2, 4]), { brokers: remaining, ...keep })), ['0: 1,3 > 1,2'])
})

t.test('balancing spreads the successors of each leader without copying data', async (t) => {
  const partitions = Array.from({ length: 120 }, (_, n) => {
    const replicas = [0, 1, 2, 3].map((index) => 1 + ((n + index) % 4))
    return { topic: `t${Math.floor(n / 4)}`, partition: n % 4, replicas }
  })
  const goal = { brokers: brokers(1, 2, 3, 4), ...balanced }
  const after = planned(partitions, goal)
  const pairs = after.map(({ replicas }) => replicas.slice(0, 2).join())
  t.strictSame(
    [...new Set(pairs)].map((pair) => pairs.filter((other) => other === pair).length),
    Array(12).fill(10),
  )
  t.strictSame(
    after.map(({ replicas }) => replicas[0]),
    partitions.map(({ replicas }) => replicas[0]),
  )
  t.strictSame(planMoves(after, goal), [])
})

/** Returns the largest share of a leader's partitions that one successor has. */
function largestSuccession(partitions: readonly Assignment[]): number {
  const countOf = (prefix: readonly number[]): number =>
    partitions.filter(({ replicas }) => prefix.every((id, index) => replicas[index] === id)).length
  return Math.max(...partitions.map(({ replicas }) => countOf(replicas.slice(0, 2)) / countOf(replicas.slice(0, 1))))
}

t.test('balancing rotates leaders if all partitions of a leader have the same replicas, as in 0.4.0', async (t) => {
  const nine = Array.from({ length: 9 }, (_, id) => ({ id, rack: `rack-${id % 3}` }))
  for (const perTopic of [1, 9]) {
    const partitions = Array.from({ length: 432 }, (_, n) => ({
      ...{ topic: `t${Math.floor(n / perTopic)}`, partition: n % perTopic },
      replicas: [0, 1, 2].map((index) => (n + index) % 9),
    }))
    const goal = { brokers: nine, ...balanced }
    const after = planned(partitions, goal)
    const members = (all: readonly Assignment[]) => all.map(({ replicas }) => replicas.toSorted().join())
    t.strictSame(members(after), members(partitions), 'no data is copied')
    t.equal(spreadOf(nine.map(({ id }) => after.filter(({ replicas }) => replicas[0] === id).length)), 0)
    t.ok(largestSuccession(after) < 0.3, `the largest share is ${largestSuccession(after)}, and 0.25 is the optimum`)
    t.strictSame(planMoves(after, goal), [])
  }
})

t.test('when a cluster grows, each leader gets successors among all brokers', async (t) => {
  const partitions = Array.from({ length: 75 }, (_, n) => onThreeBrokers(`t${n}`, Array(6).fill(0))).flat()
  const after = planned(partitions, { brokers: brokers(1, 2, 3, 4, 5, 6, 7, 8, 9), ...balanced })
  t.ok(largestSuccession(after) <= Math.ceil((1.5 * 50) / 8) / 50, `the largest share is ${largestSuccession(after)}`)
})

t.test('balancing never fills a disk beyond its room, and a second plan moves nothing', async (t) => {
  const random = seeded(chooseSeed())
  let limited = 0
  for (let round = 0; round < 100; round++) {
    const sizes = () => Array.from({ length: 1 + random.below(15) }, () => random.below(100) << 20)
    const partitions = ['a', 'b', 'c'].flatMap((name) => onThreeBrokers(name, sizes()))
    const all = Array.from({ length: 4 + random.below(3) }, (_, index) => ({
      id: index + 1,
      rack: round % 2 === 0 ? null : `rack-${index % 3}`,
      ...(index < 3 ? {} : { roomBytes: random.below(800) << 20 }),
    }))
    const goal = { brokers: all, ...balanced }
    const after = planned(partitions, goal)
    for (const { id, roomBytes = Infinity } of all) {
      const used = after.reduce((sum, { replicas, sizeBytes }) => sum + (replicas.includes(id) ? sizeBytes : 0), 0)
      if (used > roomBytes) t.fail(`round ${round}: broker ${id} gets ${used} bytes, but has room for ${roomBytes}`)
      if (used > 0.9 * roomBytes) limited++
    }
    if (planMoves(after, goal).length > 0) t.fail(`round ${round}: a second plan moves replicas`)
  }
  t.ok(limited > 50, `${limited} disks were nearly filled`)
})

t.test('balancing moves replicas off a disk that is too full, and draining avoids such a disk', async (t) => {
  const partitions = [1, 1, 2, 2].map((id, partition) => ({
    topic: 'a',
    partition,
    replicas: [id],
    sizeBytes: 1 << 30,
  }))
  const small = { id: 1, rack: null, roomBytes: 1 << 30 }
  t.strictSame(shown(planMoves(partitions, { brokers: [small, ...brokers(2)], ...balanced })), ['0: 1 > 2'])
  t.strictSame(
    shown(planMoves(partitions.slice(2), { brokers: [{ ...small, roomBytes: 0 }, ...brokers(3)], ...keep })),
    ['2: 2 > 3', '3: 2 > 3'],
  )
})

t.test('plan files use the format of kafka-reassign-partitions', async (t) => {
  const plan = topic([1, 2], [2, 3])
  t.strictSame(parsePlan(JSON.stringify(planJson(plan)), 'file'), plan)
  const theirs =
    '{"version":1,"partitions":[{"topic":"a","partition":0,"replicas":[1,2],"log_dirs":["any","/data/1"]}]}'
  t.strictSame(parsePlan(theirs, 'file'), topic([1, 2]))
  const entry = (more: string): string => `{"partitions":[{"topic":"a","partition":0,"replicas":[1]},{${more}}]}`
  for (const [text, message] of [
    ['{', /^file is not a valid plan: invalid JSON/],
    ['[]', /no "partitions" list/],
    ['{"partitions":{}}', /no "partitions" list/],
    ['null', /no "partitions" list/],
    [entry('"topic":"a","partition":0,"replicas":[1]'), /a\/0 appears twice/],
    [entry('"partition":0,"replicas":[1]'), /entry 2 .* has no "topic"/],
    [entry('"topic":"a","partition":-1,"replicas":[1]'), /no valid "partition"/],
    [entry('"topic":"a","partition":1,"replicas":[]'), /no valid "replicas"/],
    [entry('"topic":"a","partition":1,"replicas":[1,1]'), /a duplicate replica/],
    [entry('"topic":"a","partition":1,"replicas":[1.5]'), /no valid "replicas"/],
    [entry('"__proto__":1'), /no "topic"/],
    [entry('"topic":"a","partition":1,"replicas":"12"'), /no valid "replicas"/],
  ] as const)
    assertThrows(t, () => parsePlan(text, 'file'), { exitCode: 2, message })
})
