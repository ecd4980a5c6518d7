/** Ends a command that a test fixture has started, if the test process is killed while it waits for that command. */
import { processExists } from '../../../platform/process-table.ts'
import { exit } from '../../common/failure.ts'

const intervalMs = 250

/** Exits once the process `pid` is gone. The check does not keep this process alive. */
export function exitWithOwner(pid: number): void {
  setInterval(() => processExists(pid) || process.exit(exit.interrupted), intervalMs).unref()
}
