/** Registers `samsa clients`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareClientList } from './flags.ts'

export function addClients(program: CliCommand): void {
  declareClientList(program).handler(async () => (await import('./clients.ts')).clients)
}
