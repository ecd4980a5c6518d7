/** The events that `samsa up --foreground` shows. */
import { setTimeout as delay } from 'node:timers/promises'
import { selectedPart } from '../../../client/events/event-filter.ts'
import { EventReader } from '../../../client/events/event-reader.ts'
import { messageOf } from '../../../common/errors.ts'
import type { Timestamp } from '../../../common/ids.ts'
import type { ClusterState } from '../../local-cluster/cluster-state.ts'
import { clientOf } from '../../local-cluster/node-client.ts'
import { printEvent } from '../events/event-output.ts'
import { say } from '../shared/output.ts'

const timeoutMs = 2000

/** Prints the events since a time until the signal. It never fails, because the nodes must keep running. */
export async function printEvents({ nodes }: ClusterState, since: Timestamp, signal: AbortSignal): Promise<void> {
  const cluster = clientOf(nodes, timeoutMs)
  signal.addEventListener('abort', () => cluster.close())
  const reader = new EventReader(cluster, { from: 0, since, wantsRecords: false })
  for (let failures = 0; !signal.aborted; await delay(timeoutMs, undefined, { signal }).catch(() => undefined))
    try {
      for await (const page of reader.follow())
        for (const event of page?.events ?? []) if (selectedPart(event, { since }) !== undefined) printEvent(event)
    } catch (error) {
      // A new secure cluster rejects the client until its first user exists.
      if (++failures === 3) say(`Cannot read the events: ${messageOf(error)}`)
    }
}
