/** Declares the arguments and flags of `samsa profile`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'
import { registryOption } from '../shared/registry-flags.ts'

export const declareProfileCommand = (profile: CliCommand, name: string, description: string) =>
  profile
    .command(name)
    .description(description)
    .option('--json', 'print JSON')
    .option('--verbose', 'on failure, show details')

export type ProfileFlags = FlagsOf<typeof declareProfileCommand>

export const declareProfileCreate = (profile: CliCommand) =>
  declareProfileCommand(profile, 'create', 'save the address and the client settings of a cluster under a name')
    .argument('<name>', 'name of the profile')
    .option('-b, --bootstrap <addresses>', 'HOST:PORT[,HOST:PORT]… (default: bootstrap.servers in --command-config)')
    .option(
      '--command-config <file>',
      'client properties of Java or librdkafka, whose TLS, SASL and registry settings are copied',
    )
    .option(...registryOption)
    .option('--read-only', 'reject all commands that can change the cluster')
    .option('--read-write', 'with --replace, make a read-only profile writable')
    .option('--replace', 'replace the profile if it exists; a read-only profile stays read-only')
    .examples('samsa profile create prod --bootstrap kafka:9094 --command-config client.properties --read-only')

export type ProfileCreateFlags = FlagsOf<typeof declareProfileCreate>

export const declareProfileUse = (profile: CliCommand) =>
  declareProfileCommand(profile, 'use', 'select the profile for commands that find no other cluster')
    .argument('[name]', 'name of the profile')
    .option('--none', 'select no profile')
    .option('--forget-local', 'allow destructive commands in this folder, although it had a local cluster')
    .examples('samsa profile use staging', 'samsa profile use --none')

export type ProfileUseFlags = FlagsOf<typeof declareProfileUse>
