/** Declares the arguments and flags of `samsa cluster`, and their parsed types. */
import { byteCount, integer } from '../../common/values.ts'
import { fewerRacksHelp } from '../reassign/flags.ts'
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { integers, seconds } from '../shared/parsers.ts'

const throttleHelp = "limit each broker's reassignment traffic, in bytes per second, such as 10M"
const concurrencyHelp = 'maximum number of partitions that one broker sends or receives at the same time'
const defaultConcurrentMoves = 5

export const declareSafeToStop = (cluster: CliCommand) =>
  cluster
    .command('safe-to-stop')
    .description('check that partitions and the quorum stay available if a node stops now')
    .argument('<node>', 'id of the node', integer(0))
    .option('--wait [seconds]', 'wait until it is safe, optionally with a timeout', seconds)
    .clientOptions()
    .examples('samsa cluster safe-to-stop 2', 'samsa cluster safe-to-stop 2 --wait 600')
    .note('This command exits with 0 if it is safe to stop the node, and with 1 if it is not.')

export type SafeToStopFlags = FlagsOf<typeof declareSafeToStop>

export const declareRebalance = (cluster: CliCommand) =>
  cluster
    .command('rebalance')
    .description('spread replicas, bytes and leaders evenly over the brokers, and wait until that is done')
    .option('--throttle <bytes>', throttleHelp, byteCount)
    .option('--concurrent-moves <count>', concurrencyHelp, integer(1), defaultConcurrentMoves)
    .option('-y, --yes', fewerRacksHelp)
    .dryRunOption()
    .clientOptions()
    .note('If this command is interrupted, the moves that have started continue. Run it again to resume.')
    .examples('samsa cluster rebalance', 'samsa cluster rebalance --throttle 50M')

export type RebalanceFlags = FlagsOf<typeof declareRebalance>

export const declareDecommission = (cluster: CliCommand) =>
  cluster
    .command('decommission')
    .description('move all replicas off nodes, remove them from the voters, and unregister them once they have stopped')
    .argument('<nodes...>', 'ids of the nodes', integers(0))
    .option('--throttle <bytes>', throttleHelp, byteCount)
    .option('--concurrent-moves <count>', concurrencyHelp, integer(1), defaultConcurrentMoves)
    .option('-y, --yes', fewerRacksHelp)
    .option('--wait [seconds]', 'also wait for the nodes to be stopped, optionally with a timeout', seconds)
    .dryRunOption()
    .clientOptions()
    .note('If this command is interrupted, the moves that have started continue. Run it again to resume.')
    .examples('samsa cluster decommission 4 5', 'samsa cluster decommission 4 --throttle 50M --wait')

export type DecommissionFlags = FlagsOf<typeof declareDecommission>

const declareMaintenance = (maintenance: CliCommand, name: string) =>
  maintenance
    .command(name)
    .argument('<node>', 'id of the node', integer(0))
    .option('--wait <seconds>', 'how long to wait for the node (default: no limit)', seconds)
    .dryRunOption()
    .clientOptions()

export const declareEnableMaintenance = (maintenance: CliCommand) =>
  declareMaintenance(maintenance, 'enable')
    .description('move all leadership off a node, keep it away, and wait until the node is safe to stop')
    .note('Only one node can be in maintenance mode at a time. The mode lasts across restarts of the node.')
    .examples('samsa cluster maintenance enable 2', 'samsa cluster maintenance enable 2 --wait 600')

export const declareDisableMaintenance = (maintenance: CliCommand) =>
  declareMaintenance(maintenance, 'disable')
    .description('end maintenance mode, and wait until the node is in sync and leads its partitions again')
    .examples('samsa cluster maintenance disable 2')

export type MaintenanceFlags = FlagsOf<typeof declareMaintenance>
