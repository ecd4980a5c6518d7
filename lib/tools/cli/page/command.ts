/** Registers `samsa ui`. */
import type { CliCommand } from '../shared/base-command.ts'

export function addPage(program: CliCommand): void {
  program
    .command('ui')
    .summary("open a cluster's web UI")
    .description("print the URL of a local cluster's web UI, or serve the web UI of any cluster")
    .dirOptions()
    .note(
      'With --profile, --bootstrap or another flag of "samsa http --help", it runs that server, on a free port unless --port names one.',
    )
    .examples('samsa ui', 'samsa ui --profile staging --profile prod', 'samsa ui --bootstrap kafka:9092 --port 8080')
    .handler(async () => (await import('./page.ts')).page)
}
