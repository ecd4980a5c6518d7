/** Registers `samsa chaos` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareChaosApp } from './application-flags.ts'
import { declareClients } from './client-flags.ts'
import {
  targets,
  untilHealed,
  declareAct,
  declareSignal,
  declareStop,
  declareStart,
  declareFault,
  declareSlow,
  declareCpuSlow,
  declareLink,
  declareDiskLoss,
  declareTrigger,
  declareChaosRun,
} from './flags.ts'

export function addChaos(program: CliCommand): void {
  const chaos = program
    .command('chaos')
    .summary('kill, pause and isolate nodes')
    .description('inject faults into a local cluster')
  for (const [heading, add] of Object.entries(sections)) add(chaos.commandsGroup(`${heading}:`))
  chaos.built.commandsGroup('Help:').helpCommand('help [command]', 'show help for a command')
}

/** The headings of the help in their order, each with the function that adds its commands. */
const sections: Readonly<Record<string, (chaos: CliCommand) => void>> = {
  'Common commands': addCommon,
  Processes: addProcessFaults,
  Network: addNetworkFaults,
  Disks: addDiskFaults,
  'Clients and histories': addOthers,
}

const loadProcesses = async () => (await import('./process-commands.ts')).chaosProcesses
const loadFault = async () => (await loadFaults()).chaosFault
const loadFaults = () => import('./faults.ts')

const declareIsolate = (chaos: CliCommand) =>
  declareFault(
    chaos,
    'isolate',
    'cut nodes off from all other nodes, but not from clients',
    'samsa chaos isolate 2',
    'samsa chaos isolate controller --in',
  )
    .option('--in', 'affect only incoming messages')
    .option('--out', 'affect only outgoing messages')

function addCommon(chaos: CliCommand): void {
  declareSignal(
    chaos,
    'kill',
    'kill nodes to simulate a crash (SIGKILL)',
    'samsa chaos kill controller',
    'samsa chaos kill leader:orders/0',
    'samsa chaos kill 1 2',
  ).handler(loadProcesses, 'kill')
  declareStart(chaos).handler(loadProcesses, 'start')
  declareAct(chaos, 'heal')
    .description('remove all disk, clock, network and client faults')
    .argument('[nodes...]', `${targets} (default: all)`)
    .examples('samsa chaos heal', 'samsa chaos heal 2')
    .handler(async () => (await loadFaults()).chaosHeal)
  declareChaosRun(chaos).handler(async () => (await import('./run.ts')).chaosRun)
  declareChaosApp(chaos).handler(async () => (await import('./application.ts')).chaosApplication)
}

function addProcessFaults(chaos: CliCommand): void {
  declareStop(chaos).handler(loadProcesses, 'stop')
  declareSignal(
    chaos,
    'pause',
    'pause nodes to simulate a hang (SIGSTOP)',
    'samsa chaos pause 2',
    'samsa chaos pause random',
  ).handler(loadProcesses, 'pause')
  declareSignal(chaos, 'resume', 'resume paused nodes (SIGCONT)', 'samsa chaos resume 2').handler(
    loadProcesses,
    'resume',
  )
  declareCpuSlow(chaos).handler(loadFault, 'cpu-slow')
  declareAct(chaos, 'skew')
    .summary('change the wall clock of a node')
    .description(`change the wall clock of a node, ${untilHealed}`)
    .argument('<node>', `one of: ${targets}`)
    .argument('<time>', 'how far ahead (+30s) or behind (-30s); 0 resets the clock')
    .allowUnknownOption() // `-30s` looks like an option
    .examples('samsa chaos skew 2 +30s', 'samsa chaos skew 2 -30s')
    .handler(async () => (await loadFaults()).chaosSkew)
}

function addNetworkFaults(chaos: CliCommand): void {
  declareIsolate(chaos).handler(loadFault, 'isolate')
  declareAct(chaos, 'split')
    .summary('cut groups of nodes off from each other')
    .description('cut groups of nodes off from each other, until "samsa chaos heal"')
    .argument('<sides>', 'node ids of each side, with a slash between the sides; unlisted nodes can reach every side')
    .examples('samsa chaos split 1,2/3')
    .handler(async () => (await loadFaults()).chaosSplit)
  declareLink(chaos).handler(async () => (await loadFaults()).chaosLink)
  declareSlow(chaos).handler(loadFault, 'slow')
}

function addDiskFaults(chaos: CliCommand): void {
  declareFault(
    chaos,
    'disk-full',
    'make writes fail as if the disk were full',
    'samsa chaos disk-full leader:orders/0',
  ).handler(loadFault, 'disk-full')
  declareFault(chaos, 'disk-slow', 'delay every disk write', 'samsa chaos disk-slow 2 --delay 50ms')
    .option('--delay <time>', 'delay added to each write (default: 50ms)')
    .handler(loadFault, 'disk-slow')
  const load = () => import('./disk-faults.ts')
  const loadDiskLoss = async () => (await load()).chaosDiskLoss
  declareDiskLoss(chaos, 'wipe', 'delete all data on nodes', 'samsa chaos wipe 3').handler(loadDiskLoss, 'wipe')
  declareAct(chaos, 'backup')
    .summary('back up node data for a rollback')
    .description('back up node data for "samsa chaos rollback"; running nodes are paused during the copy')
    .argument('<nodes...>', targets)
    .examples('samsa chaos backup 3')
    .handler(async () => (await load()).chaosBackup)
  declareDiskLoss(chaos, 'rollback', 'restore nodes from their backups', 'samsa chaos rollback 3')
    .note('Create the backup first with "samsa chaos backup".')
    .handler(loadDiskLoss, 'rollback')
}

function addOthers(chaos: CliCommand): void {
  declareClients(chaos).handler(async () => (await import('./client-faults.ts')).chaosClients)
  declareTrigger(chaos).handler(async () => (await import('./trigger.ts')).chaosAt)
  chaos
    .command('check')
    .description('check the history of a chaos run again')
    .argument('<file>', 'history file written by "samsa chaos run"')
    .option('--json', 'print JSON')
    .option('--verbose', 'on failure, show details')
    .examples('samsa chaos check .samsa/chaos/20260131T120000-seed-7.jsonl')
    .handler(async () => (await import('./run.ts')).chaosCheck)
}
