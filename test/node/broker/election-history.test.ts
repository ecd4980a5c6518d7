/** The epoch of the last unclean election decides which records a follower may truncate. */
import t from 'tap'
import { ElectionHistory } from '../../../lib/node/broker/divergence/election-history.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../../support/seed.ts'

const changes = [{ isr: [1] }, { leader: -1 }, { leader: 1, election: 'inSync' }, { leader: 2, election: 'unclean' }]

for (let seed = chooseSeed(), end = seed + rounds(10); seed < end; seed++) {
  t.test(`the lookup agrees with a replay, even if the log is ahead: ${repeatRoundCommand(seed)}`, async (t) => {
    const random = seeded(seed)
    const log = Array.from({ length: 30 }, (_, offset) => ({
      offset,
      records: [{ type: 'partitionChange', topicId: 'a', partition: random.below(2), ...random.pick(changes) }],
    }))
    const quorum = { history: () => log, image: undefined }
    const history = new ElectionHistory(quorum)
    const partitions = [7, 20].map((leaderEpoch) => ({ leaderEpoch, lastUnclean: -1 }))
    const lookups: Promise<number>[] = []
    const expected = []
    for (const { offset, records } of log) {
      const [{ partition, leader, election }] = records
      if (leader !== undefined) partitions[partition].leaderEpoch++
      if (election === 'unclean') partitions[partition].lastUnclean = partitions[partition].leaderEpoch
      quorum.image = { endOffset: offset + 1, topicsById: new Map([['a', structuredClone({ partitions })]]) }
      for (const [index, { lastUnclean }] of partitions.entries()) {
        lookups.push(history.lastUnclean({ topicId: 'a', partition: index }))
        expected.push(lastUnclean)
      }
    }
    t.strictSame(await Promise.all(lookups), expected)
  })
}

t.test('concurrent lookups against the same image share one scan, whose result is not kept', async (t) => {
  let scans = 0
  async function* history() {
    for (let wait = 10 * ++scans; wait > 0; wait--) await Promise.resolve()
    yield { offset: 0, records: [{ type: 'partition', topicId: 'a', partition: 0, leader: 1, election: 'unclean' }] }
  }
  const newImage = () => ({ endOffset: 1, topicsById: new Map() })
  const quorum = { history, image: newImage() }
  const elections = new ElectionHistory(quorum)
  const lookUp = () => elections.lastUnclean({ topicId: 'a', partition: 0 })
  const first = Promise.all([lookUp(), lookUp()])
  quorum.image = newImage()
  const second = lookUp()
  t.strictSame(await first, [-1, -1])
  await Promise.all([second, lookUp()])
  t.equal(scans, 2)
  await lookUp()
  t.equal(scans, 3)
})
