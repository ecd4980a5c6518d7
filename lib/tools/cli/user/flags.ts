/** Declares the arguments and flags of `samsa user`, and their parsed types. */
import type { CliCommand, FlagsOf } from '../shared/base-command.ts'

export const declareWithPassword = (user: CliCommand, name: string) =>
  user
    .command(name)
    .argument('<name>', 'name of the user')
    .option('--generate', 'generate a random password and print it')
    .dryRunOption()
    .clientOptions()

export type PasswordFlags = FlagsOf<typeof declareWithPassword>

export const declareUserSettings = (user: CliCommand) =>
  user
    .command('settings')
    .description(
      'print client settings for a cluster started with "samsa up --secure", including the password if it is known',
    )
    .argument('<name>', 'name of the user')
    .option(
      '--for <client>',
      'java, librdkafka, python, kafkajs, samsa, go or curl; "page" prints a web UI URL that logs the user in',
      'java',
    )
    .dirOptions()
    .examples('samsa user settings app --for python', 'samsa user settings admin --for page')

export type SettingsFlags = FlagsOf<typeof declareUserSettings>
