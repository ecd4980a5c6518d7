/** Registers `samsa page`. */
import type { CliCommand } from '../shared/base-command.ts'

export function addPage(program: CliCommand): void {
  program
    .command('page')
    .description("print the URL of a cluster's web UI")
    .dirOptions()
    .examples('samsa page')
    .handler(async () => (await import('./page.ts')).page)
}
