/** Registers `samsa wait` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { distinct } from '../shared/parsers.ts'
import { declareCondition, declareWaitGroup } from './flags.ts'

const load = () => import('./conditions.ts')

export function addWait(program: CliCommand): void {
  const wait = program
    .command('wait')
    .summary('wait for a cluster, topic, group or reassignment')
    .description('wait until a condition holds; the exit code is 3 after the timeout')
  declareCondition(wait, 'healthy', 'wait until "samsa status" finds no problem')
    .examples('samsa wait healthy --timeout 2m')
    .handler(async () => (await load()).waitHealthy)
  declareCondition(wait, 'topic', 'wait until topics exist, and all their replicas are in sync')
    .argument('<names...>', 'names of the topics, or patterns in quotes, each of which must match a topic', distinct)
    .examples('samsa wait topic orders payments', "samsa wait topic 'logs-*'")
    .handler(async () => (await load()).waitTopic)
  declareWaitGroup(wait).handler(async () => (await load()).waitGroup)
  declareCondition(wait, 'reassignment', 'wait until no partition is being reassigned')
    .argument('[topics...]', 'only partitions of these topics', distinct)
    .examples('samsa wait reassignment --timeout 1h')
    .handler(async () => (await load()).waitReassignment)
}
