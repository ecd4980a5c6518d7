/** Declares the arguments and flags of `samsa connect`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { distinct, seconds } from '../shared/parsers.ts'
import { integer } from '../../common/values.ts'

export const declareConnectRun = (connect: CliCommand) =>
  connect
    .command('run')
    .description('run a worker until Ctrl-C; workers share the connectors of a cluster')
    .argument('[files...]', 'config files in Kafka Connect format: connectors to add, and optionally the worker config')
    .option('--host <address>', 'address of the REST API, which has no authentication', '127.0.0.1')
    .option(
      '--port <port>',
      'port of the REST API; 0 picks a free one (default: 8083 if that is free)',
      integer(0, 65535),
    )
    .option('--allow-host <name>', 'host name that browsers may use to reach the REST API; can be repeated', distinct)
    .clientOptions()
    .examples('samsa connect run access-log.properties', 'samsa connect run --bootstrap kafka:9092')

export type ConnectRunFlags = FlagsOf<typeof declareConnectRun>

/** Declares a command that calls the REST API of a worker. */
export const declareRestCommand = (connect: CliCommand, name: string, description: string) =>
  connect
    .command(name)
    .description(description)
    .option(
      '--url <url>',
      'URL of a Samsa or Kafka Connect worker (default: SAMSA_CONNECT, else http://127.0.0.1:8083)',
    )
    .option('--timeout <seconds>', 'how long to retry', seconds, 15)
    .option('--json', 'print JSON')
    .option('--verbose', 'on failure, show details')

export type ConnectFlags = FlagsOf<typeof declareRestCommand>

export const declareChange = (
  connect: CliCommand,
  name: 'restart' | 'pause' | 'resume' | 'delete' | 'dismiss',
  description: string,
) =>
  declareRestCommand(connect, name, description)
    .argument('<names...>', 'connectors')
    .dryRunOption()
    .examples(`samsa connect ${name} ${name === 'dismiss' ? 'shop-changes' : 'orders-to-postgres'}`)

export const declareRestart = (connect: CliCommand) =>
  declareChange(connect, 'restart', 'restart the tasks of connectors').option('--failed', 'only tasks that have failed')

export type ConnectChangeFlags = FlagsOf<typeof declareChange> & Partial<FlagsOf<typeof declareRestart>>
