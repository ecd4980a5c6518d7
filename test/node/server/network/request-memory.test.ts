/** Tests the node-wide request memory limit. */
import t from 'tap'
import { type FrameReader, RequestMemory } from '../../../../lib/node/server/network/request-memory.ts'

class Reader implements FrameReader {
  partialBytes = 0
  woken = 0

  resumeReading(): void {
    this.woken++
  }
}

t.test('connections stop reading at the request memory limit, and resume when requests complete', async (t) => {
  const memory = new RequestMemory(100)
  const [a, b] = [new Reader(), new Reader()]
  memory.hold(150)
  memory.begin()
  t.notOk(memory.admits(a))
  t.notOk(memory.admits(b))
  memory.finish(30)
  memory.begin()
  t.strictSame([a.woken, b.woken], [1, 0], 'no request was being processed for a moment, so one reader may continue')
  memory.finish(50)
  t.strictSame([a.woken, b.woken], [1, 1])
  t.equal(memory.heldBytes, 70)
  t.ok(memory.admits(a))
})

t.test('if no request is being processed, one connection at a time may exceed the memory limit', async (t) => {
  const memory = new RequestMemory(100)
  const [a, b] = [new Reader(), new Reader()]
  a.partialBytes = 60
  b.partialBytes = 60
  memory.hold(120)
  t.ok(memory.admits(a), 'the first reader continues immediately, or all readers would wait forever')
  t.notOk(memory.admits(b))
  t.ok(memory.admits(a), 'the first reader keeps its exemption')
  t.equal(b.woken, 0)
  a.partialBytes = 0
  memory.begin()
  memory.finish(10)
  t.equal(b.woken, 1, 'the next reader resumes afterwards')
  memory.forget(b, 60)
  t.equal(memory.heldBytes, 50)
})

t.test('a closed connection releases its request memory, and its permission to exceed the memory limit', async (t) => {
  const memory = new RequestMemory(100)
  const [a, b] = [new Reader(), new Reader()]
  a.partialBytes = 90
  memory.hold(150)
  t.ok(memory.admits(a))
  t.notOk(memory.admits(b))
  memory.forget(a, 90)
  t.equal(b.woken, 1)
})

t.test('long polls that hold request memory cannot block reads from other connections forever', async (t) => {
  const memory = new RequestMemory(100)
  const [a, b] = [new Reader(), new Reader()]
  memory.hold(150)
  memory.begin()
  memory.begin()
  t.notOk(memory.admits(a))
  memory.park()
  t.equal(a.woken, 0, 'another request is being processed')
  memory.park()
  t.equal(a.woken, 1, 'no memory will be released soon')
  a.partialBytes = 10
  t.notOk(memory.admits(b), 'only one reader is exempt at a time')
  memory.begin()
  memory.finish(60)
  t.equal(b.woken, 1)
  t.equal(memory.heldBytes, 90)
})
