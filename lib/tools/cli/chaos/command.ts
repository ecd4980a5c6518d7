/** Registers `samsa chaos` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { hiddenHeading } from '../shared/help.ts'
import { declareChaosApp } from './application-flags.ts'
import { declareClients } from './client-flags.ts'
import {
  targets,
  declareAct,
  declareShrink,
  declareSignal,
  declareStart,
  declareFault,
  declareDiskLoss,
  declareTrigger,
  declareChaosRun,
  type ChaosFlags,
  withGrace,
} from './flags.ts'
import { type FaultKind, faultOptionFlags, faultsIn, faultTable } from '../../../common/fault-table.ts'
import { junitOption, reportOption } from './report-flags.ts'
import type { FaultOptions } from '../../chaos/fault-values.ts'

export function addChaos(program: CliCommand): void {
  const chaos = program
    .command('chaos')
    .summary('kill, pause and isolate nodes')
    .description('inject faults into a local cluster')
  for (const [heading, add] of Object.entries(sections)) {
    chaos.commandsGroup(`${heading}:`)
    for (const kind of faultsIn('command')) if (faultTable[kind].help?.section === heading) addFault(chaos, kind)
    add?.(chaos)
  }
  chaos.built.commandsGroup('Help:').helpCommand('help [command]', 'show help for a command')
}

/** The headings of the help in their order, each with the function that adds its commands other than faults. */
const sections: Readonly<Record<string, ((chaos: CliCommand) => void) | undefined>> = {
  'Common commands': addCommon,
  Processes: addRepairs,
  Network: undefined,
  Disks: undefined,
  'Clients and histories': addOthers,
  [hiddenHeading]: addHidden,
}

const loadDisks = () => import('./disk-faults.ts')
const loadFaults = () => import('./faults.ts')
const loadRepair = async () => (await loadFaults()).chaosRepair

/** Adds the subcommand of a fault. Its scope determines its arguments and its handler. */
function addFault(chaos: CliCommand, kind: FaultKind): unknown {
  const row = faultTable[kind]
  if (row.scope === 'clients') return declareClients(chaos).handler(async () => (await loadFaults()).chaosClients)
  if (row.scope === 'directory')
    return declareDiskLoss(chaos, kind).handler(async () => (await loadDisks()).chaosDiskLoss, kind)
  const command = declareFault(chaos, kind)
  if (row.scope === 'process') {
    const signal = command.argument('<nodes...>', targets)
    if (row.action === 'stop') withGrace(signal)
    return signal.handler(async () => (await loadFaults()).chaosFault, kind)
  }
  const run = async (words: readonly string[], flags: ChaosFlags & FaultOptions): Promise<number> =>
    (await loadFaults()).chaosFault(kind, words, flags)
  if (row.scope === 'sides')
    return command
      .argument(
        '<sides>',
        'node ids or "rack:NAME" of each side, with a slash between the sides; unlisted nodes can reach every side',
      )
      .handler(async () => (sides, flags) => run([sides], flags))
  if (row.scope === 'link')
    return command
      .argument('<from>', 'a node id, "controller", "leader:TOPIC/PARTITION" or "rack:NAME"')
      .argument('<to>', 'the node at the other end')
      .handler(async () => (from, to, flags) => run([from, to], flags))
  if (row.options?.by === undefined) return command.argument('<nodes...>', targets).handler(async () => run)
  return command
    .argument('<node>', `one of: ${targets}`)
    .argument(faultOptionFlags.by, row.options.by)
    .allowUnknownOption() // `-30s` looks like an option
    .handler(async () => (node, by, flags) => run([node], { ...flags, by }))
}

function addCommon(chaos: CliCommand): void {
  declareAct(chaos, 'heal')
    .summary('undo every fault with --all')
    .description('remove all disk, clock, network and client faults')
    .argument('[nodes...]', `${targets} (default: all)`)
    .option('--all', 'undo every fault of the cluster: also resume paused nodes, and start nodes that are down')
    .examples('samsa chaos heal --all', 'samsa chaos heal', 'samsa chaos heal 2')
    .handler(async () => (await loadFaults()).chaosHeal)
  declareChaosRun(chaos).handler(async () => (await import('./run.ts')).chaosRun)
  declareChaosApp(chaos).handler(async () => (await import('./application.ts')).chaosApplication)
}

function addRepairs(chaos: CliCommand): void {
  declareStart(chaos).handler(loadRepair, 'start')
  declareSignal(chaos, 'resume', 'resume paused nodes (SIGCONT)', 'samsa chaos resume 2').handler(loadRepair, 'resume')
}

function addHidden(chaos: CliCommand): void {
  declareAct(chaos, 'backup')
    .summary('back up node data for a rollback')
    .description('back up node data for "samsa chaos rollback"; running nodes are paused during the copy')
    .argument('<nodes...>', targets)
    .examples('samsa chaos backup 3')
    .handler(async () => (await loadDisks()).chaosBackup)
  chaos
    .command('check')
    .description('check the history of a chaos run again')
    .argument('<file>', 'history file written by "samsa chaos run"')
    .option(...reportOption)
    .option(...junitOption)
    .option('--json', 'print JSON')
    .option('--verbose', 'on failure, show details')
    .examples('samsa chaos check .samsa/chaos/20260131T120000-seed-7.jsonl')
    .handler(async () => (await import('./check.ts')).chaosCheck)
}

function addOthers(chaos: CliCommand): void {
  declareTrigger(chaos).handler(async () => (await import('./trigger.ts')).chaosAt)
  declareShrink(chaos).handler(async () => (await import('./shrink.ts')).chaosShrink)
}
