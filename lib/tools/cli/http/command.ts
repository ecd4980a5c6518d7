/** Registers `samsa http`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareHttp } from './flags.ts'

export function addHttp(program: CliCommand): void {
  declareHttp(program).handler(async () => (await import('./http.ts')).http)
}
