/** Registers `samsa sql`. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareSql } from './flags.ts'

export function addSql(program: CliCommand): void {
  declareSql(program).handler(async () => (await import('./sql.ts')).sql)
}
