/** `samsa connect …` */
import type { CliCommand, FlagsOf } from '../command.ts'
import { distinct, positiveNumber } from '../parsers.ts'
import { integer } from '../../common/values.ts'

const load = () => import('../connectors/requests.ts')

const connectRun = (connect: CliCommand) =>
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

export type ConnectRunFlags = FlagsOf<typeof connectRun>

const files = 'config files (.properties or JSON); - reads from stdin'

/** Declares a command that calls the REST API of a worker. */
const restCommand = (connect: CliCommand, name: string, description: string) =>
  connect
    .command(name)
    .description(description)
    .option(
      '--url <url>',
      'URL of a Samsa or Kafka Connect worker (default: SAMSA_CONNECT, else http://127.0.0.1:8083)',
    )
    .option('--timeout <seconds>', 'how long to retry', positiveNumber, 15)
    .option('--json', 'print JSON')
    .option('--verbose', 'on failure, show details')

export type ConnectFlags = FlagsOf<typeof restCommand>

const change = (connect: CliCommand, name: 'restart' | 'pause' | 'resume' | 'delete', description: string) =>
  restCommand(connect, name, description)
    .argument('<names...>', 'connectors')
    .dryRunOption()
    .examples(`samsa connect ${name} orders-to-postgres`)

const restart = (connect: CliCommand) =>
  change(connect, 'restart', 'restart the tasks of connectors').option('--failed', 'only tasks that have failed')

export type ConnectChangeFlags = FlagsOf<typeof change> & Partial<FlagsOf<typeof restart>>

export function addConnect(program: CliCommand): void {
  const connect = program
    .command('connect')
    .description('run connectors, which copy records between topics and files, databases or other systems')
  connectRun(connect).handler(async () => (await import('../connectors/run.ts')).connectRun)
  restCommand(connect, 'add', 'add connectors, or update existing ones')
    .argument('<files...>', files)
    .dryRunOption()
    .examples('samsa connect add orders-to-postgres.json')
    .handler(async () => (await load()).connectAdd)
  restCommand(connect, 'validate', 'check configs without adding them')
    .argument('<files...>', files)
    .examples('samsa connect validate orders-to-postgres.json')
    .handler(async () => (await load()).connectValidate)
  restCommand(connect, 'list', 'list connectors')
    .examples('samsa connect list', 'samsa connect list --url http://connect:8083')
    .handler(async () => (await load()).connectList)
  restCommand(connect, 'status', 'show the tasks of connectors, and why they fail')
    .argument('[names...]', 'connectors (default: all)')
    .examples('samsa connect status orders-to-postgres')
    .handler(async () => (await load()).connectStatus)
  const loadChange = async () => (await load()).connectChange
  restart(connect).handler(loadChange, 'restart')
  change(connect, 'pause', 'pause connectors').handler(loadChange, 'pause')
  change(connect, 'resume', 'resume paused connectors').handler(loadChange, 'resume')
  change(connect, 'delete', 'delete connectors, but keep their offsets').handler(loadChange, 'delete')
}
