/** Registers `samsa cert` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'

export function addCert(program: CliCommand): void {
  program
    .command('cert')
    .description('renew the certificates of a cluster started with "samsa up --secure"')
    .command('renew')
    .description('issue new certificates to all nodes, without a restart')
    .dirOptions()
    .examples('samsa cert renew')
    .handler(async () => (await import('./renew.ts')).certRenew)
}
