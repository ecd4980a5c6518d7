/** Repeatedly kills a node with SIGKILL under load. Every acknowledged batch must survive unchanged at its offset. */
import t from 'tap'
import { removeFolder, startNodeProcess, temporaryFolder } from '../support/node-process.ts'
import { chooseSeed, rounds, seeded } from '../support/seed.ts'
import { createTopic } from '../support/topics.ts'
import { until, within } from '../support/waiting.ts'
import { Wire } from '../support/wire.ts'
import { AcknowledgedLoad } from './acknowledged-load.ts'

const roundCount = rounds(5)

t.test(`acknowledged records survive ${roundCount} rounds of kill -9`, async (t) => {
  const random = seeded(chooseSeed())
  const dataDir = await temporaryFolder()
  let node = await startNodeProcess({ dataDir })
  t.teardown(async () => {
    await node.kill()
    await removeFolder(dataDir)
  })
  const wire = await Wire.open(node.port)
  await createTopic(wire, 'kept', 6)
  wire.close()

  const load = new AcknowledgedLoad('kept', 6, random)
  for (let round = 1; round <= roundCount; round++) {
    const goal = load.acknowledged + 50 + random.below(1500)
    const running = load.run(node.port)
    await until(`${goal} batches acknowledged`, () => load.acknowledged >= goal)
    await node.kill()
    await within('the writers notice', running)
    node = await node.restart()
    const complaints = await load.complaints(node.port)
    t.strictSame(complaints.slice(0, 20), [], `round ${round}: ${load.acknowledged} acknowledged batches are there`)
    if (complaints.length > 0) return
  }
  const ending = await node.stop()
  t.equal(ending.code, 0, 'the node shuts down gracefully')
  node = await node.restart()
  t.strictSame((await load.complaints(node.port)).slice(0, 20), [], 'and all is there after a clean stop')
})
