/** Registers `samsa group` and its subcommands. */
import type { CliCommand } from '../shared/base-command.ts'
import { distinct } from '../shared/parsers.ts'
import {
  declareGroupList,
  declareLagBy,
  declareGroupReset,
  declareGroupDelete,
  declareGroupDeleteOffsets,
} from './flags.ts'

const load = () => import('./group.ts')

export function addGroup(program: CliCommand): void {
  const group = program
    .command('group')
    .summary('consumer and share groups: lag, members, offsets')
    .description('show, reset and delete consumer groups and share groups')
  declareGroupList(group).handler(async () => (await load()).groupList)
  group
    .command('describe')
    .description('show state, assignor and coordinator of groups, and their lag by topic')
    .argument('<groups...>', 'names of the groups', distinct)
    .clientOptions()
    .examples('samsa group describe billing')
    .handler(async () => (await load()).groupDescribe)
  group
    .command('members')
    .description('show the members of groups and their partitions')
    .argument('<groups...>', 'names of the groups', distinct)
    .clientOptions()
    .examples('samsa group members billing')
    .handler(async () => (await load()).groupMembers)
  declareLagBy(group).handler(async () => (await import('./lag.ts')).lagBy)
  declareGroupReset(group).handler(async () => (await import('./reset.ts')).groupReset)
  declareGroupDelete(group).handler(async () => (await import('./delete.ts')).groupDelete)
  declareGroupDeleteOffsets(group).handler(async () => (await import('./delete.ts')).groupDeleteOffsets)
}
