/** `samsa transaction …` */
import type { CliCommand, FlagsOf } from '../command.ts'
import { integer } from '../../common/values.ts'

const load = () => import('../transactions/transactions.ts')

const transactionList = (transaction: CliCommand) =>
  transaction
    .command('list')
    .description('list open transactions (hanging ones first) and the partitions on which they block consumers')
    .option('--all', 'also list transactional ids without an open transaction')
    .clientOptions()
    .examples('samsa transaction list', 'samsa transaction list --all --json')

export type TransactionListFlags = FlagsOf<typeof transactionList>

const transactionAbort = (transaction: CliCommand) =>
  transaction
    .command('abort')
    .description('abort an open transaction, and fence its producer')
    .argument('[id]', 'transactional id')
    .option('--producer <id>', 'abort the hanging transaction of this producer id', integer(0))
    .dryRunOption()
    .clientOptions()
    .examples('samsa transaction abort payments-1', 'samsa transaction abort --producer 4000')

export type TransactionAbortFlags = FlagsOf<typeof transactionAbort>

export function addTransaction(program: CliCommand): void {
  const transaction = program.command('transaction').description('show and abort transactions')
  transactionList(transaction).handler(async () => (await load()).transactionList)
  transaction
    .command('describe')
    .description('show the latest transaction of each transactional id')
    .argument('<ids...>', 'transactional ids')
    .clientOptions()
    .examples('samsa transaction describe payments-1')
    .handler(async () => (await load()).transactionDescribe)
  transactionAbort(transaction).handler(async () => (await load()).transactionAbort)
}
