/** Registers `samsa page`. */
import { webUiChoice } from '../shared/choice-help.ts'
import type { CliCommand } from '../shared/base-command.ts'

export function addPage(program: CliCommand): void {
  program
    .command('page')
    .description("print the URL of a cluster's web UI")
    .dirOptions()
    .note('With --profile or --bootstrap, it runs "samsa http" on a free port, and takes the flags of that command.')
    .note(webUiChoice)
    .examples('samsa page', 'samsa ui --profile staging --profile prod')
    .handler(async () => (await import('./page.ts')).page)
}
