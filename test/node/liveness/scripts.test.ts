/** Runs every script in test/node/liveness/scripts. test/support/scripts.ts explains UPDATE and SCRIPT. */
import { testScripts } from '../../support/scripts.ts'
import { ControllerStage } from './controller-stage.ts'
import { LeaseStage } from './lease-stage.ts'

testScripts('sessions and revocations', 'test/node/liveness/scripts/controller', () => new ControllerStage())
testScripts('leases', 'test/node/liveness/scripts/broker', () => new LeaseStage())
