/** Runs test/node/coordinator/transaction-scripts; test/support/scripts.ts explains UPDATE and SCRIPT. */
import { testScripts } from '../../support/scripts.ts'
import { TransactionScript } from './transaction-script.ts'

testScripts('scripts of transactions', 'test/node/coordinator/transaction-scripts', () => new TransactionScript())
