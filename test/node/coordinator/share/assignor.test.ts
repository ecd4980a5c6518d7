import { deepStrictEqual, ok } from 'node:assert'
import t from 'tap'
import { assignShares } from '../../../../lib/node/coordinator/groups/share/assignor.ts'
import { chooseSeed, rounds, seeded } from '../../../support/seed.ts'

const pairs = (set) =>
  set.flatMap(({ topicId, partitions }) => partitions.map((partition) => `${topicId}/${partition}`))

function assign(subscriptions: string[][], counts, previous = new Map()) {
  const members = subscriptions.map((topics, i) => ({
    memberId: `m${i}`,
    topics: new Set(topics),
    target: previous.get(`m${i}`) ?? [],
  }))
  return assignShares({ members, partitionCount: (topicId) => counts[topicId] })
}

t.test(
  'members that join one at a time get even shares, and each partition gets the same number of members',
  async (t) => {
    for (const partitions of [1, 3, 7, 24]) {
      let assignment = new Map()
      for (let members = 1; members <= 30; members++) {
        const before = assignment
        assignment = assign(Array(members).fill(['a']), { a: partitions }, before)
        const loads = [...assignment.values()].map((set) => pairs(set).length)
        const all = [...assignment.values()].flatMap(pairs)
        const sharing = new Set(all.map((pair) => all.filter((other) => other === pair).length))
        const label = `${members} members, ${partitions} partitions`
        t.strictSame([new Set(all).size, ...sharing], [partitions, Math.ceil(members / partitions)], label)
        t.ok(Math.min(...loads) >= 1 && Math.max(...loads) - Math.min(...loads) <= 1, label)
        for (const [id, set] of members <= partitions ? before : [])
          t.strictSame(
            pairs(assignment.get(id)).filter((pair) => !pairs(set).includes(pair)),
            [],
            'partitions move only to the new member',
          )
      }
    }
  },
)

t.test(
  'with different subscriptions, every partition has a member and every member gets only its own topics',
  async (t) => {
    const random = seeded(chooseSeed())
    const counts = { a: 1, b: 4, c: 9 }
    let assignment = new Map()
    let checked = 0
    for (; checked < rounds(300); checked++) {
      const subscriptions = Array.from({ length: 1 + random.below(12) }, () =>
        Object.keys(counts).filter(() => random.below(2) === 0),
      )
      assignment = assign(subscriptions, counts, assignment)
      const wanted = [...new Set(subscriptions.flat())].flatMap((topic) =>
        Array.from({ length: counts[topic] }, (_, i) => `${topic}/${i}`),
      )
      deepStrictEqual(
        [...new Set([...assignment.values()].flatMap(pairs))].sort(),
        wanted.sort(),
        `seed ${random.seed}`,
      )
      for (const [i, topics] of subscriptions.entries()) {
        const own = assignment.get(`m${i}`)
        ok(
          own.every(({ topicId }) => topics.includes(topicId)) && own.length > 0 === topics.length > 0,
          `seed ${random.seed}`,
        )
      }
    }
    t.equal(checked, rounds(300))
  },
)
