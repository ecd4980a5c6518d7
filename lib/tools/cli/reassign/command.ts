/** Registers `samsa reassign` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareReassignPlan, declareReassignExecute, declareReassignStatus, declareReassignCancel } from './flags.ts'

const load = () => import('./reassign.ts')

export function addReassign(program: CliCommand): void {
  const reassign = program.command('reassign').description('move partition replicas between brokers')
  declareReassignPlan(reassign).handler(async () => (await load()).reassignPlan)
  declareReassignExecute(reassign).handler(async () => (await load()).reassignExecute)
  declareReassignStatus(reassign).handler(async () => (await load()).reassignStatus)
  declareReassignCancel(reassign).handler(async () => (await load()).reassignCancel)
}
