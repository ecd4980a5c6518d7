/** Declares the arguments and flags of `samsa chaos clients`. */
import { integer } from '../../common/values.ts'
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { targets, declareFault } from './flags.ts'

export const declareClients = (chaos: CliCommand) =>
  declareFault(chaos, 'clients')
    .argument(
      '<fault>',
      '"slow" delays responses, "silence" discards requests, "refuse" resets connections, "error" returns a Kafka error',
    )
    .argument('[nodes...]', `${targets} (default: all running brokers)`)
    .option('--delay <time>', 'for "slow": latency added to each response: 200ms, 2s')
    .option('--jitter <time>', 'for "slow": vary the latency by up to this much in either direction')
    .option('--bandwidth <bytes>', 'for "slow": bytes per second of each connection: 100kB')
    .option('--error <name>', 'for "error": the Kafka error; requires --api')
    .option('--client-id <id>', 'only requests of this client')
    .option('--api <names>', 'only requests of these comma-separated APIs: Produce,Fetch')
    .option('--topic <name>', 'only requests that name this topic')
    .option('--group <id>', 'only requests that name this group')
    .option('--share <share>', 'only this percentage of the selected requests: 10%')
    .option('--for <time>', 'remove the fault after this time: 30s')
    .option('--seed <number>', 'random seed for --share and --jitter (default: 1)', integer(0, 0xffffffff))

export type ClientFaultFlags = FlagsOf<typeof declareClients>
