/** Tests into which files recovery copies directly written batches, and when it flushes the copies. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { storedCrc } from '../../../lib/common/record-batch.ts'
import { ReferencedBatches } from '../../../storage/recovery/referenced-batches.ts'
import { SegmentInventory } from '../../../storage/recovery/segment-inventory.ts'
import { encodeReference } from '../../../storage/segments/reference.ts'
import { checkCombinations } from '../../support/combinations.ts'
import { range } from '../call-trace.ts'
import { batchAt, Layouts } from '../segments/layouts.ts'

/** Replays the batches of a layout, of which those in files are references, into an empty log. */
async function copied(layout, afterBatch = () => {}) {
  const world = new Layouts()
  const { files, index } = world.log(layout).state
  const offsets = range(index.endOffset).filter((offset) => layout.replace(/[[\]]/g, '')[offset] !== '_')
  const inventory = new SegmentInventory(world.segments, await world.disk.list())
  const references = new ReferencedBatches(undefined, world.segments, inventory, 'copy')
  const log = world.log('')
  for (const offset of offsets) {
    const [batch, file] = [batchAt(offset), files.list.find(({ from, to }) => from <= offset && offset < to)]
    if (file !== undefined) {
      const value = encodeReference({
        file,
        fileOffset: 100 * offsets.filter((at) => at >= file.from && at < offset).length,
        size: 100,
        crc: storedCrc(batch),
      })
      deepStrictEqual(await references.resolve(log.state, { log: 1, offset, epoch: 0, value }), true)
    }
    log.state.append(batch, offset, undefined, file && references.current.file)
    afterBatch(log.state, offset, world)
  }
  return { layout: world.describe(log), calls: await world.trace.take() }
}

t.test('a copy has consecutive batches of one original, and is not extended once it is closed', async (t) => {
  const row = [
    ['[bb][bb]j[b]', () => {}, 'W[bb]W[bb]jW[b]'],
    ['[bbb]', ({ files }, offset) => offset === 1 && files.markStale(0, 1), 'S[bb]W[b]'],
    ['[b_b]', (state, offset) => offset === 0 && (state.index.tail.endOffset = 2), 'W[b]_W[b]'],
  ]
  await checkCombinations(t, { row }, async ({ row: [layout, afterBatch, expected] }) => {
    deepStrictEqual((await copied(layout, afterBatch)).layout, expected)
  })
})

t.test('the copies are flushed whenever more than 32 of them are open', async (t) => {
  const { calls } = await copied('[b]'.repeat(35), (_, offset, { trace }) => trace.note(`appended ${offset}`))
  const flushes = calls.flatMap((call, i) => (call === 'sync names' ? calls[i + 1] : []))
  t.strictSame(flushes, ['appended 32'])
})
