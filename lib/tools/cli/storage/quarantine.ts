/** `samsa storage quarantine list|export|remove`: the logs that a node keeps, but does not serve. */
import { decodedBatch, fetchedBatches } from '../../../client/consumer/fetched-batches.ts'
import { bytes, plural } from '../../../common/quantities.ts'
import { quarantineReason } from '../../../common/quarantine-text.ts'
import type { QuarantinedLog } from '../../../node/broker/divergence/quarantined-logs.ts'
import { inspectStoppedNode, type StoppedNode } from '../../../node/start/disk/stopped-node.ts'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import type { QuarantineExportFlags, QuarantineFlags, QuarantineRemoveFlags } from './flags.ts'
import { DumpWriter } from '../../dump/dump-file.ts'
import { writeChunks } from '../../dump/dump-streams.ts'
import { print, printJson, Progress, say, table } from '../shared/output.ts'
import { rejectDryRunWithExecute } from '../shared/dry-run.ts'
import { jsonLines } from '../shared/record-format.ts'
import { isoTime } from '../shared/time.ts'
import { withStoppedNode } from '../shared/stopped-directory.ts'
import { type QuarantineEntry, quarantineOf, removeQuarantined } from '../../../client/admin/quarantine.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { nodeNames } from '../../../common/enumeration.ts'
import type { Gap } from '../../../client/admin/views.ts'
import { noteGap } from '../shared/incomplete.ts'
import { describeCluster } from '../../../client/admin/topics.ts'

const idOf = ({ topicPartition }: QuarantinedLog): string => `${topicPartition.topicId}/${topicPartition.partition}`

/** A listed log. `broker` is set for the logs of running brokers. */
type Listed = Omit<QuarantineEntry, 'broker'> & { readonly broker?: number }

/** Works on the quarantined logs of a directory or a cluster, and may delete some of them. */
type Work = (logs: readonly Listed[], remove: (logs: readonly Listed[]) => Promise<void>, gap?: Gap) => Promise<void>

function withQuarantine(flags: QuarantineFlags, work: Work, open?: typeof inspectStoppedNode): Promise<void> {
  if (flags.data === undefined) return withRunningBrokers(flags, work)
  if (flags.node !== undefined) throw usageFailure('pass either --data or --node.')
  const useDirectory = async (node: StoppedNode): Promise<void> => {
    const logs = await node.quarantined()
    const listed = logs.map((log) => {
      const { topicPartition, ...fields } = log
      return { id: idOf(log), partition: topicPartition.partition, ...fields }
    })
    await work(listed, (chosen) => node.remove(logs.filter((log) => chosen.some(({ id }) => id === idOf(log)))))
  }
  return withStoppedNode(flags.data, useDirectory, 'Omit --data to ask the running node.', open)
}

function withRunningBrokers(flags: QuarantineFlags, work: Work): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const { brokers } = await describeCluster(cluster, timeoutMs)
    const down = brokers.flatMap(({ id, fenced }) => (fenced && flags.node === undefined ? id : []))
    const message = `This omits ${nodeNames(down)}. For a stopped node, pass its directory with --data.`
    const gap = down.length === 0 ? undefined : ({ kind: 'unavailable', message } as const)
    noteGap(gap)
    const ids = brokers
      .filter(({ fenced }) => !fenced)
      .map(({ id }) => id)
      .filter((id) => id === (flags.node ?? id))
      .sort((a, b) => a - b)
    if (ids.length === 0)
      throw new Failure(exit.notFound, `node ${flags.node} is not a running broker.`, {
        advice: 'For a stopped node, pass its directory with --data.',
      })
    const logs = await Promise.all(ids.map((id) => quarantineOf(cluster, id)))
    await work(
      logs.flat(),
      async (chosen) => {
        for (const broker of ids) {
          const own = chosen.filter((log) => log.broker === broker).map(({ id }) => id)
          if (own.length > 0) await removeQuarantined(cluster, broker, own)
        }
      },
      gap,
    )
  })
}

const noLogsText = (gap: Gap | undefined): string =>
  `There are no quarantined logs${gap === undefined ? '' : ' on the running brokers'}.`

const logJson = (log: Listed): object => ({ ...log, maxTimestamp: log.maxTimestamp < 0 ? null : log.maxTimestamp })

function logTable(logs: readonly Listed[]): string {
  return table(
    [...(logs[0]?.broker === undefined ? [] : ['NODE']), 'ID', 'TOPIC', 'OFFSETS', 'SIZE', 'NEWEST RECORD', 'REASON'],
    logs.map((log) => [
      ...(log.broker === undefined ? [] : [log.broker]),
      log.id,
      log.topic ?? '-',
      `${log.startOffset} to ${log.endOffset}`,
      bytes(log.sizeBytes),
      log.maxTimestamp < 0 ? '-' : isoTime(log.maxTimestamp),
      quarantineReason(log.reason),
    ]),
  )
}

/** Lists the quarantined logs. */
export async function quarantineList(flags: QuarantineFlags): Promise<void> {
  const list: Work = async (logs, _, gap) => {
    if (flags.json === true) printJson({ logs: logs.map(logJson), incomplete: gap?.message })
    else if (logs.length === 0) say(noLogsText(gap))
    else print(logTable(logs))
  }
  await withQuarantine(flags, list, inspectStoppedNode)
}

/** Selects one log by its id, or all partitions of a topic by the part before the slash. Throws Failure. */
function select<Log extends { readonly id: string }>(
  logs: readonly Log[],
  id: string,
  data: string | undefined,
): readonly Log[] {
  const selected = logs.filter((log) => log.id === id || log.id.startsWith(`${id}/`))
  if (selected.length > 0) return selected
  const [where, flag] = data === undefined ? ['there is', ''] : [`directory "${data}" has`, ` --data ${data}`]
  throw new Failure(exit.notFound, `${where} no quarantined log "${id}".`, {
    advice: `"samsa storage quarantine list${flag}" shows the ids.`,
  })
}

/** Writes the records of quarantined logs as a dump for `samsa restore`. */
export async function quarantineExport(id: string, flags: QuarantineExportFlags): Promise<void> {
  if (flags.to === '-' && flags.json === true) throw usageFailure('--json needs --to FILE.')
  const write = async (node: StoppedNode): Promise<void> => {
    const all = (await node.quarantined()).map((log) => ({ ...log, id: idOf(log) }))
    const logs = select(all, id, flags.data)
    const topic = flags.topic ?? `${logs[0]?.topic ?? 'unknown'}-recovered`
    const tally = { records: 0 }
    await writeChunks(dumpChunks(node, logs, topic, tally), flags.to)
    if (flags.json === true) printJson({ file: flags.to, topic, records: tally.records })
    else say(`Exported ${plural(tally.records, 'record')}. "samsa restore" writes them to the topic "${topic}".`)
  }
  await withStoppedNode(flags.data, write, undefined, inspectStoppedNode)
}

async function* dumpChunks(
  node: StoppedNode,
  logs: readonly QuarantinedLog[],
  topic: string,
  tally: { records: number },
): AsyncGenerator<Buffer> {
  const writer = new DumpWriter()
  const partitions = Math.max(...logs.map(({ topicPartition }) => topicPartition.partition)) + 1
  const dump = { version: 1, format: 'json', time: new Date().toISOString() }
  writer.line({ dump, topics: { [topic]: { partitions } }, groups: {} })
  const progress = new Progress()
  try {
    for (const log of logs) {
      const { partition } = log.topicPartition
      for (let from = log.startOffset; from < log.endOffset;) {
        const { batches, nextOffset } = await node.read(log, from)
        const aborted = await node.abortedTransactions(log, from, nextOffset)
        const page = { topic, partition, records: Buffer.concat(batches), from, highWatermark: -1, aborted }
        for (const batch of fetchedBatches(page)) {
          const { records } = await decodedBatch(batch)
          for (const record of records) jsonLines(writer.out, topic, partition, record)
          tally.records += records.length
        }
        progress.show(() => `${idOf(log)}: ${plural(tally.records, 'record')}`)
        yield* writer.take()
        from = nextOffset
      }
    }
  } finally {
    progress.clear()
  }
  yield* writer.take()
  yield writer.end(tally.records)
}

/** Deletes quarantined logs, or shows which ones it would delete. */
export async function quarantineRemove(id: string | undefined, flags: QuarantineRemoveFlags): Promise<void> {
  rejectDryRunWithExecute(flags)
  if ((id === undefined) === (flags.all !== true)) throw usageFailure('pass either the id of a log or --all.')
  await withQuarantine(flags, async (all, remove, gap) => {
    const logs = id === undefined ? all : select(all, id, flags.data)
    const executed = flags.execute === true
    if (executed) await remove(logs)
    if (flags.json === true) return printJson({ executed, logs: logs.map(logJson), incomplete: gap?.message })
    if (logs.length === 0) return say(noLogsText(gap))
    print(logTable(logs))
    const count = plural(logs.length, 'log')
    say(executed ? `Removed ${count}.` : `Nothing was removed. Add --execute to delete ${count} permanently.`)
  })
}
