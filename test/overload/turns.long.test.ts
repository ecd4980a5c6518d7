/** Limits the operations in one turn of the event loop on a large cluster. turns.bench.ts measures the milliseconds. */
import t from 'tap'
import { apis } from '../../lib/protocol/apis.ts'
import { startTurnMeter } from '../support/counting/turn-meter.ts'
import { measureSteps, steps } from './scenario.ts'

/** The largest step, an offset commit for all partitions, has 1.2 million. Background jobs may share its turn. */
const maxOperations = 2_000_000
t.setTimeout(1_800_000)

/**
 * A slow machine must not look like a failed node or member. A killed node is detected by its closed connections.
 * leases.test.ts and turns.bench.ts check the leases with the default timeouts.
 */
const patientDetectors = {
  'broker.session.timeout.ms': '60000',
  'controller.quorum.fetch.timeout.ms': '30000',
  'replica.lag.time.max.ms': '240000',
  'group.share.session.timeout.ms': '600000',
  'group.share.max.session.timeout.ms': '600000',
}

t.test('every API has a step', async (t) => {
  t.strictSame(
    apis.map(({ name }) => name).filter((name) => !(name in steps)),
    [],
  )
})

t.test(`no request or job performs more than ${maxOperations} operations in one turn`, async (t) => {
  const meter = await startTurnMeter('operations')
  t.teardown(() => meter.close())
  let hasMeasured = false
  for await (const { name, longest, stacks } of measureSteps(meter, patientDetectors)) {
    hasMeasured ||= longest > 0
    // A step may overlap with background work of an earlier one, so a failure shows which code was running.
    t.ok(longest <= maxOperations, `${name}: ${longest || 'few'} operations`, { stacks })
  }
  t.ok(hasMeasured, 'the nodes have reported their turns')
})
