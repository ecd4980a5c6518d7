/** Registers `samsa transaction` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareTransactionList, declareTransactionAbort } from './flags.ts'

const load = () => import('./transaction.ts')

export function addTransaction(program: CliCommand): void {
  const transaction = program.command('transaction').description('show and abort transactions')
  declareTransactionList(transaction).handler(async () => (await load()).transactionList)
  transaction
    .command('describe')
    .description('show the latest transaction of each transactional id')
    .argument('<ids...>', 'transactional ids')
    .clientOptions()
    .examples('samsa transaction describe payments-1')
    .handler(async () => (await load()).transactionDescribe)
  declareTransactionAbort(transaction).handler(async () => (await load()).transactionAbort)
}
