/** Tests requests that arrive in many small reads, as they do over TLS. */
import t from 'tap'
import { RequestMemory, RequestReader } from '../../../../lib/node/server/network/request-memory.ts'
import { range } from '../../../support/range.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../../../support/seed.ts'
import { VirtualClock } from '../../../support/clock.ts'

t.test('every request arrives whole, its last read reports it, and its memory is released', async (t) => {
  for (let seed = chooseSeed(); seed < chooseSeed() + rounds(5); seed++) {
    const random = seeded(seed)
    const sent = range(8).map(() => random.bytes(1 + random.below(random.pick([100, 20_000, 200_000]))))
    const prefixOf = ({ length }) => Buffer.from(Uint32Array.of(length).buffer).swap32()
    const input = Buffer.concat(sent.flatMap((request) => [prefixOf(request), request]))
    const pool = new RequestMemory(64 << 20, new VirtualClock())
    const [completed, handled] = [[], []]
    const reader = new RequestReader(pool, 1 << 20, {}, (frame) => completed.push(frame), t.fail)
    for (let position = 0; position < input.length;) {
      const buffer = reader.splitter.nextBuffer()
      const length = input.copy(buffer, 0, position, position + 1 + random.below(16_384))
      position += length
      if (reader.receive(buffer, length)) handled.push(...completed)
      for (const frame of completed.splice(0)) reader.finish(frame)
    }
    t.strictSame(
      [handled.map((frame, at) => frame.equals(sent[at])), pool.heldBytes, pool.usedBytes],
      [sent.map(() => true), 0, 0],
      repeatRoundCommand(seed),
    )
  }
})
