/** Declares the flags of `samsa events`, and their parsed types. */
import { eventKinds } from '../../../common/metadata-events.ts'
import { integer } from '../../common/values.ts'
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { integers, names, namesAmong, type TopicOrPartition, topicOrPartition } from '../shared/parsers.ts'
import { time, timeHelp } from '../shared/time.ts'

function topics(text: string, previous: readonly TopicOrPartition[] = []): readonly TopicOrPartition[] {
  return [...previous, ...names(text).map(topicOrPartition)]
}

export const declareEvents = (program: CliCommand) =>
  program
    .command('events')
    .summary('list or follow elections, failovers and other changes')
    .description(
      'list or follow the events of the metadata log: elections, failovers, and changes of topics, configs and access',
    )
    .option('-f, --follow', 'keep printing new events, after the last 10 unless --since, --from or --max is given')
    .option('--since <when>', 'only events since this time, such as 10m', time)
    .option('--until <when>', 'only events up to this time', time)
    .option('--from <offset>', 'only events from this offset of the metadata log', integer(0))
    .option('--topic <topics>', 'only events of these topics or partitions, such as orders or orders/3', topics)
    .option('--node <ids>', 'only events that concern these nodes', integers(0))
    .option('--kind <kinds>', `only events of these kinds: ${eventKinds.join(', ')}`, namesAmong(eventKinds))
    .option('--max <count>', 'only the newest of the stored events', integer(0))
    .option('--records', 'print the records of the metadata log instead, without their secrets')
    .option('--data <directory>', "read a stopped node's data directory")
    .clientOptions()
    .note(timeHelp)
    .examples(
      'samsa events --since 12h',
      'samsa events --follow --kind election,node,leader',
      'samsa events --topic orders --kind config --json',
      'samsa events --records --data .samsa/node-1',
    )

export type EventsFlags = FlagsOf<typeof declareEvents>
