/** A node's events outlast snapshots and restarts within their limits, and every missing range is a gap. */
import t, { type Test } from 'tap'
import { Turns } from '../../../lib/io/turns.ts'
import { EventHistory } from '../../../lib/node/events/event-history.ts'
import { eventJson } from '../../../lib/tools/cli/events/event-output.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { StorageError } from '../../../storage/types.ts'
import { openTestStore } from '../../storage/stores.ts'
import { range } from '../../support/range.ts'
import { replayEvents, rolesOf } from '../../support/replayed-events.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../../support/seed.ts'
import { randomGroup } from '../metadata/records.ts'
import { config, Log } from './log.ts'

/** A node with a real store, whose log keeps only the entries after its snapshot. */
async function nodeOf(t: Test, retention = {}) {
  const [log, store, problems] = [new Log(), await openTestStore(undefined), []]
  t.teardown(() => store.close())
  const logger = { warn: (_, message) => problems.push(message), error: ({ err }) => t.error(err) }
  const deps = { pages: store.metadata.events, clock: systemClock, turns: new Turns(systemClock), logger, log }
  const open = () =>
    new EventHistory({ ms: Infinity, bytes: Infinity, ...retention }, deps, log.images[log.startOffset])
  let history = open()
  return {
    ...{ log, problems, pages: deps.pages },
    save: () => history.save(),
    async snapshot() {
      await history.save()
      log.startOffset = log.entries.length
    },
    restart() {
      history.close()
      history = open()
    },
    install() {
      log.startOffset = log.entries.length
      history.installed(log.image)
      return history.save()
    },
    async read(from = 0, since = -1) {
      const events = []
      for await (const part of history.read(from, since)) events.push(...part.events)
      return events
    },
    /** Appends entries with an event of about 1 kB each. */
    fill(count: number) {
      for (const _ of range(count))
        log.add(config('broker', '', 'compression.type', String(log.entries.length).padEnd(420, '.')))
    },
  }
}

const gap = (offset: number, endOffset: number) => ({ offset, timestamp: -1, kind: 'gap', endOffset })

t.test(
  'in random logs with snapshots and restarts, each event is read once, and they rebuild the topics',
  async (t) => {
    for (const seed of range(rounds(20)).map((index) => chooseSeed() + index)) {
      const [random, node, followed] = [seeded(seed), await nodeOf(t), []]
      const { log } = node
      let next = 0
      for (const _ of range(300)) {
        const step = random.below(20)
        if (step === 0) await node.snapshot()
        else if (step === 1) node.restart()
        // The node dies between saving the events and saving the snapshot.
        else if (step === 2) await node.save().then(node.restart)
        else if (step === 3) node.fill(random.below(40))
        else if (step < 7) followed.push(...(await node.read(next).finally(() => (next = log.entries.length))))
        else log.add(...randomGroup(log.image, random))
      }
      const [events, repeat] = [await node.read(), repeatRoundCommand(seed, 'events/event-history')]
      t.equal(JSON.stringify(events), JSON.stringify(log.events()), repeat)
      t.equal(JSON.stringify([...followed, ...(await node.read(next))]), JSON.stringify(events), repeat)
      const topics = [...log.image.topicsByName].map(([name, { partitions }]) => [name, partitions.map(rolesOf)])
      const ofTopics = events.filter(({ kind }) => kind !== 'config').map(eventJson)
      t.strictSame(replayEvents(ofTopics).topics, Object.fromEntries(topics), repeat)
    }
  },
)

t.test('the entries that a received snapshot replaces are a gap, also after a restart', async (t) => {
  const { log, fill, read, install, restart } = await nodeOf(t)
  fill(3)
  await read()
  fill(3)
  await install()
  fill(3)
  const expected = [...log.events(0, 3), gap(3, 6), ...log.events(6)]
  t.strictSame(await read(), expected)
  restart()
  t.strictSame(await read(), expected)
  t.strictSame(await read(4), [gap(4, 6), ...log.events(6)])
})

t.test('the history of a directory from an earlier release begins at its snapshot', async (t) => {
  const { log, fill, read, restart } = await nodeOf(t)
  fill(5)
  log.startOffset = 3
  restart()
  t.strictSame(await read(), [gap(0, 3), ...log.events(3)])
})

t.test('the oldest events are deleted from the disk when they exceed either limit', async (t) => {
  for (const retention of [{ bytes: 300_000 }, { ms: 200_000 }]) {
    const { log, pages, fill, read, snapshot, restart } = await nodeOf(t, retention)
    for (const round of range(20)) {
      fill(50)
      await snapshot()
      if (round % 5 === 0) restart()
    }
    const [first, ...events] = await read()
    t.strictSame([first, ...events], [gap(0, first.endOffset), ...log.events(first.endOffset)])
    t.ok(events.length >= 200 && events.length <= 340, `${events.length} events of 1 kB and 1 s are left`)
    t.equal((await pages.list())[0].from, first.endOffset)
  }
})

t.test('the time for which a cluster was saved does not count towards the age of its events', async (t) => {
  const { log, fill, read, snapshot } = await nodeOf(t, { ms: 200_000, savedPeriods: [{ from: 100_000, to: 950_000 }] })
  fill(1000)
  await snapshot()
  t.strictSame(await read(), log.events(0))
})

t.test('a read that starts at a time has all later events, and reports no earlier gap', async (t) => {
  const { log, fill, read, snapshot, restart } = await nodeOf(t)
  fill(10)
  log.startOffset = 10
  restart()
  fill(290)
  await snapshot()
  for (const second of [11, 150, 299, 400]) {
    const events = await read(0, second * 1000)
    t.ok(events[0].offset <= second && events[0].offset > second - 200)
    t.strictSame(events, log.events(events[0].offset))
  }
  t.strictSame((await read(0, 5000))[0], gap(0, 10))
})

t.test('a corrupt page is a gap, and the other pages are still read', async (t) => {
  const { log, pages, problems, fill, read, snapshot } = await nodeOf(t)
  fill(200)
  await snapshot()
  const [[, corrupt], { read: readPage }] = [await pages.list(), pages]
  pages.read = (page) =>
    page.from === corrupt.from ? Promise.reject(new StorageError('corrupt', 'bad')) : readPage(page)
  t.strictSame(await read(), [...log.events(0, corrupt.from), gap(corrupt.from, corrupt.to), ...log.events(corrupt.to)])
  t.equal(problems.length, 1)
})

t.test('after an upgrade, the history includes the entries before the first snapshot', async (t) => {
  const { log, pages, fill } = await nodeOf(t)
  fill(5)
  const deps = { pages, clock: systemClock, turns: new Turns(systemClock), log }
  const events = []
  for await (const part of new EventHistory({ ms: Infinity, bytes: Infinity }, deps, log.images[3]).read(0))
    events.push(...part.events)
  t.equal(JSON.stringify(events), JSON.stringify(log.events()))
})
