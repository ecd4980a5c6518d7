/** `samsa storage verify` */
import type { LogFlags } from './flags.ts'
import type { TopicOrPartition } from '../shared/parsers.ts'
import { exit } from '../../common/failure.ts'
import { bytes, duration, plural } from '../../../common/quantities.ts'
import { print, printJson, Progress, say, styled, table } from '../shared/output.ts'
import { type LogSource, type StoredReplica, withLogs } from './log-source.ts'
import { nodeNames } from '../../../common/enumeration.ts'

/** The result for one replica. */
interface VerifiedReplica extends StoredReplica {
  readonly bytes: number
  readonly faults: readonly { readonly from: number; readonly to: number; readonly fault: string }[]
}

/** Verifies logs, and lists any corruption. */
export async function logVerify(target: TopicOrPartition | undefined, flags: LogFlags): Promise<number> {
  return withLogs(flags, async (source) => {
    const offline = new Map<number, number>()
    const onOffline = ({ nodeId }: StoredReplica): void => void offline.set(nodeId, (offline.get(nodeId) ?? 0) + 1)
    const replicas = [...(await source.find(target?.topic, target?.partition, onOffline))].sort(byName)
    const verified: VerifiedReplica[] = []
    for (const [index, replica] of replicas.entries()) {
      const of = replicas.length === 1 ? '' : `, log ${index + 1} of ${replicas.length}`
      verified.push(
        await verify(source, replica, `${replica.topic}/${replica.partition} on node ${replica.nodeId}${of}`),
      )
    }
    const corrupt = verified.filter(({ faults }) => faults.length > 0)
    const incomplete =
      offline.size === 0 ? undefined : `The offline replicas on ${nodeNames([...offline.keys()])} were not verified.`
    if (flags.json === true)
      printJson({ logs: verified.map(({ nodeId, ...log }) => ({ ...log, node: nodeId })), incomplete })
    else if (verified.length === 0) say(offline.size === 0 ? 'There are no logs.' : 'No logs were verified.')
    else {
      const result = (faults: number): string =>
        faults === 0 ? styled('ok', 'green') : styled(plural(faults, 'error'), 'red')
      const shown = verified.filter((log) => target !== undefined || log.bytes > 0 || log.faults.length > 0)
      if (shown.length > 0)
        print(
          table(
            ['LOG', 'NODE', 'READ', 'RESULT'],
            shown.map((log) => [
              `${log.topic}/${log.partition}`,
              log.nodeId,
              bytes(log.bytes),
              result(log.faults.length),
            ]),
          ),
        )
      if (shown.length < verified.length) say(`${plural(verified.length - shown.length, 'empty log')} not shown.`)
      for (const log of corrupt)
        for (const { from, to, fault } of log.faults)
          print(
            `${log.topic}/${log.partition} on node ${log.nodeId}${from < 0 ? '' : `, offsets ${from} to ${to}`}: ${fault}`,
          )
    }
    for (const [nodeId, count] of offline)
      say(`samsa: ${plural(count, 'offline replica')} on node ${nodeId} cannot be verified.`)
    if (offline.size > 0) say('  --data DIRECTORY reads the data of a stopped node.')
    return corrupt.length === 0 ? exit.ok : exit.failed
  })
}

/** Verifies a replica, and shows the progress. A running node reports its bytes only at the end. */
async function verify(source: LogSource, replica: StoredReplica, name: string): Promise<VerifiedReplica> {
  const startedAt = performance.now()
  const progress = new Progress()
  let read = 0
  const show = (): void =>
    progress.show(() => `${name}: ${read === 0 ? '' : `${bytes(read)}, `}${duration(performance.now() - startedAt)}`)
  const timer = setInterval(show, 500)
  try {
    const faults = await source.verify(replica, (now) => {
      read = now
      show()
    })
    return { ...replica, bytes: read, faults }
  } finally {
    clearInterval(timer)
    progress.clear()
  }
}

function byName(a: StoredReplica, b: StoredReplica): number {
  return a.topic === b.topic ? a.partition - b.partition || a.nodeId - b.nodeId : a.topic < b.topic ? -1 : 1
}
