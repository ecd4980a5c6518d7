/** Registers `samsa user` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareWithPassword, declareUserSettings } from './flags.ts'

export function addUser(program: CliCommand): void {
  const user = program.command('user').description('create, list and delete users, and change their passwords')
  const load = () => import('./user.ts')
  declareWithPassword(user, 'create')
    .description('create a user, reading the password from the terminal or stdin')
    .examples('samsa user create app', 'samsa user create app < password.txt', 'samsa user create app --generate')
    .handler(async () => (await load()).userCreate)
  declareWithPassword(user, 'password')
    .description("change a user's password, reading it from the terminal or stdin")
    .examples('samsa user password app')
    .handler(async () => (await load()).userPassword)
  user
    .command('list')
    .description('list users')
    .clientOptions()
    .examples('samsa user list')
    .handler(async () => (await load()).userList)
  declareUserSettings(user).handler(async () => (await import('./settings.ts')).userSettings)
  user
    .command('delete')
    .description('delete a user, but not its ACLs')
    .argument('<name>', 'name of the user')
    .dryRunOption()
    .clientOptions()
    .examples('samsa user delete app && samsa acl remove app')
    .handler(async () => (await load()).userDelete)
}
