/** Tests how tasks are distributed over workers, given the partition ranges that the group assigns. */
import t from 'tap'
import { assignRanges } from '../../../lib/client/consumer/range-assignor.ts'
import { placeTasks } from '../../../lib/tools/connect/placement.ts'

const partitions = 25

/** Returns the tasks of each worker. */
function shares(connectors: Readonly<Record<string, number>>, workers: number): readonly string[][] {
  const members = Array.from({ length: workers }, (_, index) => ({
    memberId: `${index}`,
    instanceId: null,
    topics: ['t'],
  }))
  const owned = [...assignRanges(members, new Map([['t', partitions]])).values()]
  const stored = Object.entries(connectors).map(([name, tasks]) => {
    const config = { 'connector.class': 'file-sink', 'tasks.max': String(tasks) }
    return [name, { config, target: 'STARTED' }] as const
  })
  const placed = [...placeTasks(new Map(stored), partitions)]
  return owned.map((ranges) => {
    const own = new Set(ranges.flatMap((range) => range.partitions))
    return placed.filter(([, { partition }]) => own.has(partition)).map(([key]) => key)
  })
}

t.test('no worker is idle while another worker has two tasks', (t) => {
  for (let workers = 1; workers <= 8; workers++)
    for (let tasks = 1; tasks <= 30; tasks++) {
      const names = Object.fromEntries(Array.from({ length: tasks }, (_, index) => [`c${index}`, 1]))
      const counts = shares(names, workers).map(({ length }) => length)
      if (Math.min(...counts) === 0 && Math.max(...counts) > 1) t.fail(`${tasks} tasks: ${counts.join(' ')}`)
    }
  t.strictSame(
    shares({ a: 2, b: 1, c: 1 }, 2),
    [
      ['a/0', 'b/0'],
      ['c/0', 'a/1'],
    ],
    'the tasks of one sink run on different workers',
  )
  t.end()
})

t.test('adding a connector moves few existing tasks', (t) => {
  const before = { b: 1, c: 1, d: 1, e: 1, f: 1, g: 1 }
  const moved = shares({ a: 1, ...before }, 3).flatMap((tasks, worker) =>
    tasks.filter((task) => task !== 'a/0' && !shares(before, 3)[worker]?.includes(task)),
  )
  t.ok(moved.length <= 2, moved.join(' '))
  t.end()
})
