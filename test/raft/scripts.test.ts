/** Runs every script of test/raft/scripts (UPDATE, SCRIPT: test/support/scripts.ts). */
import { testScripts } from '../support/scripts.ts'
import { ScriptCluster } from './script.ts'

testScripts('scripts', 'test/raft/scripts', () => new ScriptCluster())
