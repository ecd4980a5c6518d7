/** Runs every script of test/node/replication/scripts (UPDATE, SCRIPT: test/support/scripts.ts). */
import { testScripts } from '../../support/scripts.ts'
import { ScriptWorld } from './script.ts'

testScripts('scripts', 'test/node/replication/scripts', () => new ScriptWorld())
