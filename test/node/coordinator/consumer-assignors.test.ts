/** The server-side assignors must be valid, balanced and sticky for random groups, and fast for large groups. */
import t from 'tap'
import { type PartitionSet, noPartitions } from '../../../lib/node/coordinator/groups/reconciliation/partition-set.ts'
import type {
  AssignorMember,
  Assignor,
  AssignorInput,
} from '../../../lib/node/coordinator/groups/consumer/assignors/assignor.ts'
import { assignByRange } from '../../../lib/node/coordinator/groups/consumer/assignors/range.ts'
import { assignUniformly } from '../../../lib/node/coordinator/groups/consumer/assignors/uniform.ts'
import { chooseSeed, seeded, type Seeded } from '../../support/seed.ts'
import { countOperations, loadCounted } from '../../support/counting/operations.ts'

const seed = chooseSeed()

/** Builds an assignor input from partition counts and members. */
function input(counts: Readonly<Record<string, number>>, members: readonly AssignorMember[]): AssignorInput {
  return { members, partitionCount: (topicId) => counts[topicId] ?? 0 }
}

function member(
  memberId: string,
  topics: readonly string[],
  target: PartitionSet = noPartitions,
  instanceId: string | null = null,
): AssignorMember {
  return { memberId, instanceId, topics: new Set(topics), target }
}

function short(result: ReadonlyMap<string, PartitionSet>): Record<string, string> {
  return Object.fromEntries(
    [...result].map(([id, parts]) => [
      id,
      parts.map((topic) => `${topic.topicId}:${topic.partitions.join(',')}`).join(' '),
    ]),
  )
}

t.test(
  'the range assignor assigns consecutive partitions, co-partitions topics of equal size, and puts static members first',
  (t) => {
    t.strictSame(
      short(assignByRange(input({ a: 5, b: 5, c: 2 }, [member('y', ['a', 'b', 'c']), member('x', ['a', 'b'])]))),
      {
        x: 'a:0,1,2 b:0,1,2',
        y: 'a:3,4 b:3,4 c:0,1',
      },
    )
    t.strictSame(
      short(
        assignByRange(
          input({ a: 3 }, [
            member('a', ['a']),
            member('z', ['a'], noPartitions, 'i2'),
            member('y', ['a'], noPartitions, 'i3'),
          ]),
        ),
      ),
      {
        z: 'a:0',
        y: 'a:1',
        a: 'a:2',
      },
    )
    t.strictSame(short(assignByRange(input({ a: 1 }, [member('x', ['a']), member('y', ['a'])]))), { x: 'a:0', y: '' })
    t.end()
  },
)

t.test(
  'the uniform assignor balances the members, and moves the highest partitions of the largest topics first',
  (t) => {
    t.strictSame(short(assignUniformly(input({ a: 3, b: 3 }, [member('x', ['a', 'b']), member('y', ['a', 'b'])]))), {
      x: 'a:0,2 b:1',
      y: 'a:1 b:0,2',
    })
    const before = member(
      'x',
      ['a', 'b'],
      [
        { topicId: 'a', partitions: [0, 1, 2] },
        { topicId: 'b', partitions: [0] },
        { topicId: 'gone', partitions: [4] },
      ],
    )
    t.strictSame(short(assignUniformly(input({ a: 3, b: 1 }, [before, member('y', ['a', 'b'])]))), {
      x: 'a:0 b:0',
      y: 'a:1,2',
    })
    t.end()
  },
)

t.test(
  'the uniform assignor balances members with different subscriptions, even if that requires moves between several members',
  (t) => {
    // z can only get b from y, which then gets a from x.
    const members = [
      member('x', ['a'], [{ topicId: 'a', partitions: [0, 1, 2, 3] }]),
      member('y', ['a', 'b'], [{ topicId: 'b', partitions: [0, 1] }]),
      member('z', ['b']),
    ]
    t.strictSame([...assignUniformly(input({ a: 4, b: 2 }, members)).values()].map(sizeOf), [2, 2, 2])
    t.end()
  },
)

/** Checks that each partition of a subscribed topic has exactly one owner, and that the owner subscribes to it. */
function check(
  group: AssignorInput,
  counts: Readonly<Record<string, number>>,
  result: ReadonlyMap<string, PartitionSet>,
): void {
  const owners = new Map<string, string>()
  for (const { memberId, topics } of group.members) {
    const parts = result.get(memberId)
    if (!parts) throw new Error(`${memberId} is missing`)
    for (const { topicId, partitions } of parts) {
      if (!topics.has(topicId)) throw new Error(`${memberId} has ${topicId} without a subscription`)
      for (const partition of partitions) {
        if (partition >= (counts[topicId] ?? 0)) throw new Error(`${topicId}/${partition} does not exist`)
        if (owners.has(`${topicId}/${partition}`)) throw new Error(`${topicId}/${partition} has two owners`)
        owners.set(`${topicId}/${partition}`, memberId)
      }
    }
  }
  const subscribed = new Set(group.members.flatMap((m) => [...m.topics]))
  let total = 0
  for (const topicId of subscribed) total += counts[topicId] ?? 0
  if (owners.size !== total) throw new Error(`${owners.size} of ${total} partitions are assigned`)
}

const spread = (result: ReadonlyMap<string, PartitionSet>): number => {
  const sizes = [...result.values()].map(sizeOf)
  return Math.max(...sizes) - Math.min(...sizes)
}

const kept = (before: ReadonlyMap<string, PartitionSet>, after: ReadonlyMap<string, PartitionSet>): number => {
  let count = 0
  for (const [id, parts] of before) {
    const now = new Map((after.get(id) ?? []).map((topic) => [topic.topicId, topic.partitions]))
    for (const { topicId, partitions } of parts)
      count += partitions.filter((partition) => now.get(topicId)?.includes(partition)).length
  }
  return count
}

type Result = ReadonlyMap<string, PartitionSet>
/** Checks an assignment against the previous one. */
type Check = (group: AssignorInput, counts: Readonly<Record<string, number>>, before: Result, result: Result) => void

/** Members join, leave and change subscriptions, and topics gain partitions. The assignor runs after each change. */
function history(random: Seeded, assign: Assignor, isHomogeneous: boolean, checkResult: Check): void {
  const names = Array.from({ length: 1 + random.below(6) }, (_, index) => `t${index}`)
  const counts: Record<string, number> = Object.fromEntries(names.map((name) => [name, random.below(12)]))
  const choose = (): readonly string[] => (isHomogeneous ? names : names.filter(() => random.below(3) > 0))
  let members = Array.from({ length: 1 + random.below(6) }, (_, index) =>
    member(`m${index}`, choose(), noPartitions, random.below(4) === 0 ? `i${index}` : null),
  )
  let before: ReadonlyMap<string, PartitionSet> = new Map()
  for (let step = 0; step < 12; step++) {
    const group = input(counts, members)
    const result = assign(group)
    checkResult(group, counts, before, result)
    before = result
    members = members.map((m) => ({ ...m, target: result.get(m.memberId) ?? noPartitions }))
    switch (random.below(4)) {
      case 0:
        if (members.length > 1) members.splice(random.below(members.length), 1)
        break
      case 1:
        members.push(member(`n${step}`, choose()))
        break
      case 2:
        grow(counts, random.pick(names), random.below(3))
        break
      default:
        if (!isHomogeneous)
          members = members.map((m) =>
            random.below(3) === 0 ? member(m.memberId, choose(), m.target, m.instanceId) : m,
          )
    }
    members = [...members].sort(() => random.below(3) - 1)
  }
}

t.test('assignments in random histories are valid and balanced', (t) => {
  const random = seeded(seed)
  let [rounds, moved, least, had] = [0, 0, 0, 0]
  for (let run = 0; run < 200; run++) {
    history(random, assignByRange, run % 2 === 0, (group, counts, _before, result) => check(group, counts, result))
    history(random, assignUniformly, true, (group, counts, before, result) => {
      check(group, counts, result)
      if (spread(result) > 1) throw new Error(`sizes differ by ${spread(result)}`)
      rounds++
      // Each member can keep at most its quota; the largest members have the larger quotas.
      const total = [...result.values()].reduce((sum, parts) => sum + sizeOf(parts), 0)
      const sizes = group.members.map((m) => sizeOf(before.get(m.memberId) ?? noPartitions)).sort((a, b) => b - a)
      const possible = sizes.reduce(
        (sum, size, index) =>
          sum + Math.min(size, Math.floor(total / sizes.length) + (index < total % sizes.length ? 1 : 0)),
        0,
      )
      had += sizes.reduce((sum, size) => sum + size, 0)
      moved += possible - kept(before, result)
      least += possible
    })
    history(random, assignUniformly, false, (group, counts, _before, result) => {
      check(group, counts, result)
      checkBalance(group, result)
    })
  }
  t.equal(moved, 0, 'uniform moves a partition only to balance members')
  t.comment(
    `uniform, same subscriptions: ${rounds} assignments, ${((100 * least) / had).toFixed(1)} % of the partitions could stay, and did`,
  )
  t.end()
})

function grow(counts: Record<string, number>, name: string, by: number): void {
  counts[name] = (counts[name] ?? 0) + by
}

/** Checks that no chain leads from a member to another member with at least two fewer partitions. */
function checkBalance(group: AssignorInput, result: ReadonlyMap<string, PartitionSet>): void {
  const sizeNow = (id: string): number => sizeOf(result.get(id) ?? noPartitions)
  for (const { memberId } of group.members) {
    const reached = new Set([memberId])
    for (const giver of reached) {
      for (const { topicId } of result.get(giver) ?? [])
        for (const taker of group.members) if (taker.topics.has(topicId)) reached.add(taker.memberId)
    }
    for (const taker of reached) {
      if (sizeNow(taker) < sizeNow(memberId) - 1)
        throw new Error(
          `${memberId} has ${sizeNow(memberId)}, and could pass a partition on to ${taker}, which has ${sizeNow(taker)}`,
        )
    }
  }
}

t.test('10,000 partitions are assigned to 500 members without comparing all pairs', async (t) => {
  const folder = 'lib/node/coordinator/groups/consumer/assignors'
  const { assignUniformly, assignByRange } = await loadCounted(`${folder}/uniform.ts`, `${folder}/range.ts`)
  const names = Array.from({ length: 200 }, (_, index) => `t${index}`)
  const counts = Object.fromEntries(names.map((name) => [name, 50]))
  const all = new Set(names)
  const same = Array.from({ length: 500 }, (_, index): AssignorMember => ({
    memberId: `m${index}`,
    instanceId: null,
    topics: all,
    target: noPartitions,
  }))
  const random = seeded(seed)
  const odd = Array.from({ length: 500 }, (_, at) =>
    member(
      `m${at}`,
      names.filter((_, index) => index === at % 200 || random.below(10) === 0),
    ),
  )
  for (const [members, assign] of [
    [same, assignUniformly],
    [same, assignByRange],
    [odd, assignUniformly],
  ]) {
    let result
    const operations = await countOperations(() => (result = assign(input(counts, members))))
    check(input(counts, members), counts, result)
    t.ok(operations <= 2_500_000, `${assign.name}: ${operations} operations`)
  }
})

/** The number of partitions. */
function sizeOf(partitions: PartitionSet): number {
  return partitions.reduce((sum, topic) => sum + topic.partitions.length, 0)
}
