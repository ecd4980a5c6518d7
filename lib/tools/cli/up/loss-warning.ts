/** Warns the user of `samsa up` if the cluster may have lost records, as after a power loss. */
import { KafkaError } from '../../../client/errors.ts'
import { trendOf } from '../../../client/health/broker-probe.ts'
import { lossWarning } from '../../../common/health/warnings.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import type { ClusterState } from '../../local-cluster/cluster-state.ts'
import { queryNodes } from '../../local-cluster/node-client.ts'
import { say } from '../shared/output.ts'

const timeoutMs = 5000

/** Asks one of the brokers that were just started, and prints the warning of the health model. */
export async function warnAboutLoss({ dir, nodes }: ClusterState, started: readonly number[]): Promise<void> {
  const broker = nodes.find(({ id, port }) => port !== null && started.includes(id))
  if (broker === undefined) return
  try {
    const report = await queryNodes([broker], timeoutMs, async (cluster) =>
      trendOf(await cluster.anyBroker(), broker.id),
    )
    for (const { message, command } of lossWarning([report]))
      say(`Warning: ${message}\n  "${command}${dirFlag(dir)}" shows the history.`)
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
    say(`Could not check whether records were lost: ${error.message}`)
  }
}
