/** A command must not ignore an argument, because the user may have meant a second topic or node. */
import t from 'tap'
import { makeProgram } from '../../../../lib/tools/cli/program.ts'
import { allCommands, leavesOf } from './command-tree.ts'

const program = makeProgram()
for (const command of leavesOf(program)) command.action(() => {}).configureOutput({ writeErr: () => {} })

/** Returns the code of the parser's error for a command line, without running the command. */
const parserError = (words: readonly string[]) =>
  program.parseAsync(words, { from: 'user' }).then(
    () => undefined,
    (error) => error.code,
  )

t.test('every command with a fixed number of arguments rejects a further one', async (t) => {
  const commands = allCommands().filter(({ parameters }) => !parameters.some(({ variadic }) => variadic))
  t.not(commands.length, 0)
  for (const { name, words, parameters } of commands) {
    const optional = parameters.flatMap(({ required }) => (required ? [] : '1'))
    t.equal(await parserError([...words, ...optional, 'extra']), 'commander.excessArguments', name)
  }
})
