/** `samsa user …` */
import type { CliCommand, FlagsOf } from '../command.ts'

const withPassword = (user: CliCommand, name: string) =>
  user
    .command(name)
    .argument('<name>', 'name of the user')
    .option('--generate', 'generate a random password and print it')
    .dryRunOption()
    .clientOptions()

export type PasswordFlags = FlagsOf<typeof withPassword>

const userSettings = (user: CliCommand) =>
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

export type SettingsFlags = FlagsOf<typeof userSettings>

export function addUser(program: CliCommand): void {
  const user = program.command('user').description('create, list and delete users, and change their passwords')
  const load = () => import('../admin/user.ts')
  withPassword(user, 'create')
    .description('create a user, reading the password from the terminal or stdin')
    .examples('samsa user create app', 'samsa user create app < password.txt', 'samsa user create app --generate')
    .handler(async () => (await load()).userCreate)
  withPassword(user, 'password')
    .description("change a user's password, reading it from the terminal or stdin")
    .examples('samsa user password app')
    .handler(async () => (await load()).userPassword)
  user
    .command('list')
    .description('list users')
    .clientOptions()
    .examples('samsa user list')
    .handler(async () => (await load()).userList)
  userSettings(user).handler(async () => (await import('../security/user-settings.ts')).userSettings)
  user
    .command('delete')
    .description('delete a user, but not its ACLs')
    .argument('<name>', 'name of the user')
    .dryRunOption()
    .clientOptions()
    .examples('samsa user delete app && samsa acl remove app')
    .handler(async () => (await load()).userDelete)
}
