/** Registers `samsa connect` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareConnectRun, declareRestCommand, declareChange, declareRestart } from './flags.ts'

const load = () => import('./requests.ts')

const files = 'config files (.properties or JSON); - reads from stdin'

export function addConnect(program: CliCommand): void {
  const connect = program
    .command('connect')
    .description('run connectors, which copy records between topics and files, databases or other systems')
  declareConnectRun(connect).handler(async () => (await import('./run.ts')).connectRun)
  declareRestCommand(connect, 'add', 'add connectors, or update existing ones')
    .argument('<files...>', files)
    .dryRunOption()
    .examples('samsa connect add orders-to-postgres.json')
    .handler(async () => (await load()).connectAdd)
  declareRestCommand(connect, 'validate', 'check configs without adding them')
    .argument('<files...>', files)
    .examples('samsa connect validate orders-to-postgres.json')
    .handler(async () => (await load()).connectValidate)
  declareRestCommand(connect, 'list', 'list connectors')
    .examples('samsa connect list', 'samsa connect list --url http://connect:8083')
    .handler(async () => (await load()).connectList)
  declareRestCommand(connect, 'status', 'show the tasks of connectors, and why they fail')
    .argument('[names...]', 'connectors (default: all)')
    .examples('samsa connect status orders-to-postgres')
    .handler(async () => (await load()).connectStatus)
  const loadChange = async () => (await load()).connectChange
  declareRestart(connect).handler(loadChange, 'restart')
  declareChange(connect, 'pause', 'pause connectors').handler(loadChange, 'pause')
  declareChange(connect, 'resume', 'resume paused connectors').handler(loadChange, 'resume')
  declareRestCommand(connect, 'snapshot', 'send all rows of captured tables again, while changes continue to stream')
    .argument('<name>', 'change data capture connector')
    .argument('<tables...>', 'tables, as SCHEMA.TABLE')
    .option('--replace', "also delete every other row from the tables' topics, so that their copies become equal")
    .dryRunOption()
    .examples(
      'samsa connect snapshot shop-changes public.orders',
      'samsa connect snapshot shop-changes public.orders --replace',
    )
    .handler(async () => (await load()).connectSnapshot)
  declareChange(connect, 'dismiss', 'clear the stored warnings of change data capture').handler(loadChange, 'dismiss')
  declareChange(connect, 'delete', 'delete connectors, but keep their offsets').handler(loadChange, 'delete')
}
