/** Declares the arguments and flags of `samsa transaction`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { integer } from '../../common/values.ts'

export const declareTransactionList = (transaction: CliCommand) =>
  transaction
    .command('list')
    .description('list open transactions (hanging ones first) and the partitions on which they block consumers')
    .option('--all', 'also list transactional ids without an open transaction')
    .clientOptions()
    .examples('samsa transaction list', 'samsa transaction list --all --json')

export type TransactionListFlags = FlagsOf<typeof declareTransactionList>

export const declareTransactionAbort = (transaction: CliCommand) =>
  transaction
    .command('abort')
    .description('abort an open transaction, and fence its producer')
    .argument('[id]', 'transactional id')
    .option('--producer <id>', 'abort the hanging transaction of this producer id', integer(0))
    .dryRunOption()
    .clientOptions()
    .examples('samsa transaction abort payments-1', 'samsa transaction abort --producer 4000')

export type TransactionAbortFlags = FlagsOf<typeof declareTransactionAbort>
