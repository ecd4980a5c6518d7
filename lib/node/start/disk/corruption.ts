/** Connects the scrubber and the repair of corrupt logs to their node. */
import type { TopicPartition } from '../../../common/ids.ts'
import type { BrokerDeps, NodeBroker } from '../../broker/broker.ts'
import { Scrubber } from '../../broker/corruption/scrubber.ts'
import { maxReportedLogs } from '../../controller/corrupt-replicas.ts'
import { askService } from '../ask-service.ts'
import type { BrokerContext } from '../context.ts'
import { diskSpace } from './disk-space.ts'

/** The disk space that a spare log must leave free, because it passes through the journal while other logs grow. */
const marginBytes = 256 << 20

export function repairDeps(
  context: BrokerContext,
  registration: { heartbeatSoon(): void },
): Pick<BrokerDeps, 'askForBatches' | 'hasRoomFor' | 'onCorruptLogs'> {
  return {
    askForBatches: askService(context, 'batches'),
    hasRoomFor: (bytes) =>
      diskSpace(context).then(
        ({ usableBytes }) => usableBytes < 0 || usableBytes >= bytes + Math.min(bytes, marginBytes),
        () => false,
      ),
    onCorruptLogs: () => registration.heartbeatSoon(),
  }
}

/** Returns the corrupt logs for a heartbeat. */
export function corruptLogsOf({ view }: BrokerContext): readonly TopicPartition[] {
  return view.parts.logRepairs?.corrupt.slice(0, maxReportedLogs).map(({ topicPartition }) => topicPartition) ?? []
}

export function startScrubber(
  { config, store, clock, turns, logger, view, shutdown }: BrokerContext,
  { partitions, logRepairs }: NodeBroker,
): void {
  const options = {
    bytesPerSecond: config['samsa.scrub.bytes.per.second'],
    intervalMs: config['samsa.scrub.interval.ms'],
  }
  const scrubber = new Scrubber(options, { logs: store.logs, partitions, logRepairs, clock, turns, logger })
  view.add({ scrubber, logRepairs })
  shutdown.push(() => scrubber.close())
}
