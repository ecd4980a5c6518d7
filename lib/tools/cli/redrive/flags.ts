/** Declares the arguments and flags of `samsa redrive`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'

export const declareRedrive = (program: CliCommand) =>
  program
    .command('redrive')
    .summary('inspect dead letters, and send them back to their topics')
    .description('send dead letters back to their source topics, each only once; without --execute, only preview them')
    .argument('<topic>', 'name of the dead-letter topic')
    .option('--where <condition>', 'only dead letters that meet this SQL condition, as in "samsa sql"')
    .option('--reason <text>', 'only dead letters whose error message contains this text (case-insensitive)')
    .option('--group <group>', 'only dead letters of this group')
    .option('--to <topic>', 'send to this topic instead of the source topics')
    .option('--execute', 'send the letters')
    .dryRunOption('only show the dead letters (the default)')
    .clientOptions()
    .note('The source topic is read from the headers that share groups, Kafka Connect, Kafka Streams and Spring write.')
    .examples(
      'samsa redrive dlq.workers',
      'samsa redrive dlq.workers --reason timeout --execute',
      'samsa redrive orders-errors --where "amount < 100" --execute',
    )

export type RedriveFlags = FlagsOf<typeof declareRedrive>
