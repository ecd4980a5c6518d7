/** Stalls the disk of a single node that has a watchdog and `chaos.enabled`. */
import { injectFaults } from '../../lib/client/admin/faults.ts'
import { clientDeps } from '../../lib/client/api/open-cluster.ts'
import { Cluster } from '../../lib/client/cluster.ts'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { produce } from '../../lib/protocol/schemas/00-produce.ts'
import { apiVersions } from '../../lib/protocol/schemas/18-api-versions.ts'
import { createTopic } from '../node/server/node.ts'
import { until } from '../support/waiting.ts'
import { Wire } from '../support/wire.ts'

/**
 * Resolves once a waiting producer was disconnected, and a new client was reset, which only the watchdog's process
 * does. It repeats the stall, because a write that coincides with a flush does not block the event loop.
 */
export async function resetsClientsDuringStall(port: number): Promise<boolean> {
  const succeeds = async (use: (wire: Wire) => Promise<unknown>): Promise<boolean> =>
    Wire.open(port)
      .then((wire) => use(wire).finally(() => wire.close()))
      .then(
        () => true,
        () => false,
      )
  const responds = () => succeeds((wire) => wire.request(apiVersions, 0, {}))
  const write = () =>
    succeeds((wire) => {
      const records = buildBatch([{ value: Buffer.alloc(1), timestamp: Date.now() }])
      const topicData = [{ name: 'stalling', partitionData: [{ index: 0, records }] }]
      return wire.request(produce, 9, { acks: 1, timeoutMs: 60_000, topicData })
    })
  const setDelay = (delayMs: number) =>
    until('the node accepts the fault', () => {
      const cluster = new Cluster({ bootstrap: [{ host: '127.0.0.1', port }], clientId: 'test' }, clientDeps())
      return injectFaults(cluster, { faults: [{ kind: 'diskSlow', delayMs }] })
        .then(
          () => true,
          () => false,
        )
        .finally(() => cluster.close())
    })
  await succeeds((wire) => createTopic(wire, 'stalling'))
  return until(
    'the watchdog resets a client',
    async () => {
      await write()
      await setDelay(5000)
      const isReset = !(await write()) && !(await responds())
      await setDelay(0)
      return isReset
    },
    600_000,
  )
}
