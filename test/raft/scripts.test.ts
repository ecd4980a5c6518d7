/** Runs every script in test/raft/scripts. test/support/scripts.ts explains UPDATE and SCRIPT. */
import { testScripts } from '../support/scripts.ts'
import { ScriptCluster } from './script.ts'

testScripts('scripts', 'test/raft/scripts', () => new ScriptCluster())
