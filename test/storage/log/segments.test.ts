/** Compares the segments of a log with lists of batches, and tests when a new segment begins. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { defaultSegmentLimits, Segments } from '../../../storage/log/segments.ts'
import { checkCombinations } from '../../support/combinations.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { range } from '../call-trace.ts'

const sumOf = (batches) => batches.reduce((sum, { bytes }) => sum + bytes, 0)
const maxOf = (batches) => Math.max(-1, ...batches.map(({ timestamp }) => timestamp))

t.test('segments keep their bounds, sizes and timestamps through any changes', async (t) => {
  await checkCombinations(t, { round: range(rounds(40)) }, ({ round }) => {
    const random = seeded(chooseSeed() + round)
    let [segments, batches, end] = [new Segments(0), [], 0]
    let model = [{ base: 0, first: -1, max: -1 }]
    const between = (from, to) => batches.filter(({ offset }) => offset >= from && offset < to)
    const endOf = (segment) => model[model.indexOf(segment) + 1]?.base ?? end
    const contentOf = (segment) => between(segment.base, endOf(segment))
    const maxBetween = (from, to) => maxOf(between(from, to))
    const remove = (from, to) => {
      const removed = between(from, to)
      batches = batches.filter((batch) => !removed.includes(batch))
      return removed
    }
    const refresh = (segment) => {
      segment.max = maxOf(contentOf(segment))
      if (contentOf(segment).length === 0) segment.first = -1
    }
    for (let step = 0; step < 60; step++) {
      const [action, active] = [random.below(20), model.at(-1)]
      const offset = model[0].base + random.below(end - model[0].base + 1)
      if (action < 9) {
        const batch = { offset: (end += 1 + random.below(2)) - 1, bytes: 1 + step, timestamp: random.below(6) - 1 }
        batches.push(batch)
        segments.add(batch.bytes, batch.timestamp)
        active.max = Math.max(active.max, batch.timestamp)
        if (active.first === -1) active.first = batch.timestamp
      } else if (action < 14) {
        deepStrictEqual(segments.roll(end), contentOf(active).length > 0)
        if (contentOf(active).length > 0) model.push({ base: end, first: -1, max: -1 })
      } else if (action < 15) {
        const removed = remove((end = offset), Infinity)
        segments.truncateTo(end, removed, maxBetween)
        model = model.filter(({ base }) => base <= end)
        if (removed.length > 0 || active.base > end) refresh(model.at(-1))
      } else if (action < 16) {
        segments.raiseStart(offset, sumOf(remove(0, offset)))
        model = model.slice(model.findLastIndex(({ base }) => base <= offset))
        model[0].base = offset
        if (contentOf(model[0]).length === 0) refresh(model[0])
      } else if (action < 19 && offset < end) {
        const to = offset + 1 + random.below(end - offset)
        const removed = remove(offset, to)
        const added = removed
          .filter(() => random.below(3) === 0)
          .map((old) => ({ ...old, bytes: 7, timestamp: step % 5 }))
        batches.push(...added)
        segments.replace(offset, to, end, removed, added, maxBetween)
        const touched = model.filter((segment) => segment.base < to && endOf(segment) > offset)
        for (const segment of touched) refresh(segment)
        // A closed segment of the range is merged with its predecessor if one of them is empty.
        for (const segment of touched.filter((one) => one !== active && one !== model[0])) {
          const previous = model[model.indexOf(segment) - 1]
          if (contentOf(segment).length > 0 && contentOf(previous).length > 0) continue
          if (contentOf(previous).length === 0) Object.assign(previous, { first: segment.first, max: segment.max })
          model = model.filter((one) => one !== segment)
        }
      } else segments = Segments.restore(segments.records())
      const expected = model.map((one) => [one.base, endOf(one), sumOf(contentOf(one)), one.first, one.max])
      deepStrictEqual(segments.list(end).map(Object.values), expected)
      const containing = model.findLast(({ base }) => base < offset) ?? model[0]
      const bounds = [containing.base, containing === model.at(-1) ? Infinity : endOf(containing)]
      deepStrictEqual([segments.boundsAt(offset - 1), segments.activeBase], [bounds, model.at(-1).base])
    }
  })
})

t.test('a segment that is not empty ends at 1 GiB, seven days or 31 bits of offsets by default', async (t) => {
  const week = 604_800_000
  const choices = { used: [0, 10], bytes: [2 ** 30 - 10, 2 ** 30 - 9], end: [2 ** 31 + 4, 2 ** 31 + 5] }
  const times = { first: [-1, 0, 5], timestamp: [-1, 0, week, week + 1, week + 6] }
  await checkCombinations(t, { ...choices, ...times }, ({ used, bytes, end, first, timestamp }) => {
    const segments = Segments.restore([[5, used, first, first]])
    const isTooLarge = used + bytes > 2 ** 30 || end - 5 >= 2 ** 31
    const isTooOld = first !== -1 && timestamp > first + week
    deepStrictEqual(
      segments.shouldRoll(end, bytes, timestamp, defaultSegmentLimits),
      used > 0 && (isTooLarge || isTooOld),
    )
  })
})
