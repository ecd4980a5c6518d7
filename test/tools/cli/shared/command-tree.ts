/** Lists all commands, for the tests of rules that no command may escape. */
import type { Command } from 'commander'
import { makeProgram } from '../../../../lib/tools/cli/program.ts'
import { fullName } from '../../../../lib/tools/cli/shared/base-command.ts'

export const leavesOf = (command: Command): readonly Command[] =>
  command.commands.length === 0 ? [command] : command.commands.flatMap(leavesOf)

const placeholders = { partition: 't/0' }

/** Returns each command's name, and the shortest command line that its parser accepts. */
export function allCommands() {
  return leavesOf(makeProgram()).map((command) => ({
    name: fullName(command),
    words: [
      ...fullName(command).split(' '),
      ...command.options.flatMap(({ mandatory, long }) => (mandatory ? [long, '1'] : [])),
      ...command.registeredArguments.flatMap((argument) =>
        argument.required ? (placeholders[argument.name()] ?? '1') : [],
      ),
    ],
    options: command.options,
    parameters: command.registeredArguments,
    has: (flag: string) => command.options.some(({ long }) => long === flag),
  }))
}
