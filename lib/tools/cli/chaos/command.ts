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
  addProcessActions(chaos)
  addNodeFaults(chaos)
  addOtherFaults(chaos)
  declareClients(chaos).handler(async () => (await import('./client-faults.ts')).chaosClients)
  declareTrigger(chaos).handler(async () => (await import('./trigger.ts')).chaosAt)
  addDiskLoss(chaos)
  addRun(chaos)
  addApplication(chaos)
}

function addProcessActions(chaos: CliCommand): void {
  const load = async () => (await import('./process-commands.ts')).chaosProcesses
  declareSignal(
    chaos,
    'kill',
    'kill nodes to simulate a crash (SIGKILL)',
    'samsa chaos kill controller',
    'samsa chaos kill leader:orders/0',
    'samsa chaos kill 1 2',
  ).handler(load, 'kill')
  declareSignal(
    chaos,
    'pause',
    'pause nodes to simulate a hang (SIGSTOP)',
    'samsa chaos pause 2',
    'samsa chaos pause random',
  ).handler(load, 'pause')
  declareSignal(chaos, 'resume', 'resume paused nodes (SIGCONT)', 'samsa chaos resume 2').handler(load, 'resume')
  declareStop(chaos).handler(load, 'stop')
  declareStart(chaos).handler(load, 'start')
}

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

function addNodeFaults(chaos: CliCommand): void {
  const load = async () => (await loadFaults()).chaosFault
  declareIsolate(chaos).handler(load, 'isolate')
  declareLink(chaos).handler(async () => (await loadFaults()).chaosLink)
  declareSlow(chaos).handler(load, 'slow')
  declareCpuSlow(chaos).handler(load, 'cpu-slow')
  declareFault(
    chaos,
    'disk-full',
    'make writes fail as if the disk were full',
    'samsa chaos disk-full leader:orders/0',
  ).handler(load, 'disk-full')
  declareFault(chaos, 'disk-slow', 'delay every disk write', 'samsa chaos disk-slow 2 --delay 50ms')
    .option('--delay <time>', 'delay added to each write (default: 50ms)')
    .handler(load, 'disk-slow')
}

function addOtherFaults(chaos: CliCommand): void {
  declareAct(chaos, 'split')
    .summary('cut groups of nodes off from each other')
    .description('cut groups of nodes off from each other, until "samsa chaos heal"')
    .argument('<sides>', 'node ids of each side, with a slash between the sides; unlisted nodes can reach every side')
    .examples('samsa chaos split 1,2/3')
    .handler(async () => (await loadFaults()).chaosSplit)
  declareAct(chaos, 'skew')
    .summary('change the wall clock of a node')
    .description(`change the wall clock of a node, ${untilHealed}`)
    .argument('<node>', `one of: ${targets}`)
    .argument('<time>', 'how far ahead (+30s) or behind (-30s); 0 resets the clock')
    .allowUnknownOption() // `-30s` looks like an option
    .examples('samsa chaos skew 2 +30s', 'samsa chaos skew 2 -30s')
    .handler(async () => (await loadFaults()).chaosSkew)
  declareAct(chaos, 'heal')
    .description('remove all disk, clock, network and client faults')
    .argument('[nodes...]', `${targets} (default: all)`)
    .examples('samsa chaos heal', 'samsa chaos heal 2')
    .handler(async () => (await loadFaults()).chaosHeal)
}

function addDiskLoss(chaos: CliCommand): void {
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

function addRun(chaos: CliCommand): void {
  declareChaosRun(chaos).handler(async () => (await import('./run.ts')).chaosRun)
  chaos
    .command('check')
    .description('check the history of a chaos run again')
    .argument('<file>', 'history file written by "samsa chaos run"')
    .option('--json', 'print JSON')
    .option('--verbose', 'on failure, show details')
    .examples('samsa chaos check .samsa/chaos/20260131T120000-seed-7.jsonl')
    .handler(async () => (await import('./run.ts')).chaosCheck)
}

function addApplication(chaos: CliCommand): void {
  declareChaosApp(chaos).handler(async () => (await import('./application.ts')).chaosApplication)
}
