/** Declares the flags of `samsa restart` and of `samsa node stop|restart`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { integers, seconds } from '../shared/parsers.ts'

const declareSteps = (parent: CliCommand, name: string, description: string) =>
  parent
    .command(name)
    .description(description)
    .option('--timeout <seconds>', 'how long to wait for each step, such as a node becoming safe to stop', seconds, 60)
    .dryRunOption('only show the order of the nodes')
    .dirOptions()

export const declareRestart = (program: CliCommand) =>
  declareSteps(program, 'restart', 'restart a local cluster one node at a time, for example after an upgrade').examples(
    'samsa restart',
  )

export type RestartFlags = FlagsOf<typeof declareRestart>

const declareForNodes = (node: CliCommand, name: string, description: string) =>
  declareSteps(node, name, description)
    .argument('<ids...>', 'ids of the nodes', integers(0))
    .option('--force', 'do not wait until a node is safe to stop, even if partitions or the quorum become unavailable')

export const declareNodeStop = (node: CliCommand) =>
  declareForNodes(node, 'stop', 'shut down nodes of a local cluster gracefully, each once it is safe to stop').examples(
    'samsa node stop 2',
  )

export const declareNodeRestart = (node: CliCommand) =>
  declareForNodes(
    node,
    'restart',
    'restart nodes of a local cluster one at a time, or start them if they are down',
  ).examples('samsa node restart 2')

export type NodeFlags = FlagsOf<typeof declareNodeStop>
