/** `samsa cert …` */
import type { CliCommand } from '../command.ts'

export function addCert(program: CliCommand): void {
  program
    .command('cert')
    .description('renew the certificates of a cluster started with "samsa up --secure"')
    .command('renew')
    .description('issue new certificates to all nodes, without a restart')
    .dirOptions()
    .examples('samsa cert renew')
    .handler(async () => (await import('../security/cert-renew.ts')).certRenew)
}
