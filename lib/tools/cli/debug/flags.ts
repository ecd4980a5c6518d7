/** Declares the flags of `samsa debug`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'

export const declareBundle = (debug: CliCommand) =>
  debug
    .command('bundle')
    .description('write the versions, configs, health, metrics, recent elections and logs of all nodes to a ZIP file')
    .option('-o, --output <file>', 'the file to create (default: samsa-bundle-TIME.zip)')
    .clientOptions()
    .note('A bundle contains no secrets and no records, but it names hosts, topics, groups and users.')
    .examples('samsa debug bundle', 'samsa debug bundle --bootstrap 10.0.0.1:9092 --output incident.zip')

export type BundleFlags = FlagsOf<typeof declareBundle>
