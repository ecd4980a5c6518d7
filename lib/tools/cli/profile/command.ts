/** Registers `samsa profile` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { declareProfileCommand, declareProfileCreate, declareProfileUse } from './flags.ts'

export function addProfile(program: CliCommand): void {
  const profile = program.command('profile').description('save clusters under names, and switch between them')
  const load = () => import('./profile.ts')
  declareProfileCreate(profile).handler(async () => (await load()).profileCreate)
  declareProfileCommand(profile, 'list', 'list profiles, without their passwords')
    .examples('samsa profile list')
    .handler(async () => (await load()).profileList)
  declareProfileUse(profile).handler(async () => (await load()).profileUse)
  declareProfileCommand(profile, 'delete', 'delete a profile, but nothing in its cluster')
    .argument('<name>', 'name of the profile')
    .examples('samsa profile delete staging')
    .handler(async () => (await load()).profileDelete)
}
