import { once } from 'node:events'
import t from 'tap'
import { runInPass, Task } from '../../lib/io/pass.ts'

for (const schedule of ['schedule', 'scheduleLast'])
  t.test(`a task that throws after ${schedule} is reported, and other tasks still run`, async (t) => {
    const error = new Error('a bug')
    const reported = once(process, 'unhandledRejection')
    let runs = 0
    const counting = new Task(() => runs++)
    const throwing = new Task(() => {
      throw error
    })
    runInPass(() => {
      counting.scheduleLast()
      throwing[schedule]()
    })
    runInPass(() => counting.schedule())
    t.equal(runs, 2)
    t.equal((await reported)[0], error)
  })
