/** Runs every script in test/node/replication/scripts. test/support/scripts.ts explains UPDATE and SCRIPT. */
import { testScripts } from '../../support/scripts.ts'
import { ScriptWorld } from './script.ts'

testScripts('scripts', 'test/node/replication/scripts', () => new ScriptWorld())
