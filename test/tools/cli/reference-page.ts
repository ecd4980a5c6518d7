/** Generates docs/reference/commands.md from the declarations of the commands. */
import { type Command, Help, type Option } from 'commander'
import { makeProgram } from '../../../lib/tools/cli/program.ts'
import { fullName, SamsaCommand } from '../../../lib/tools/cli/shared/base-command.ts'
import { exitCodeHelp } from '../../../lib/tools/common/failure.ts'

const help = new Help()

/** Keeps Markdown from interpreting the characters of a help text. */
const escaped = (text: string): string => text.replaceAll(/[\\*<|$]|\b_/g, String.raw`\$&`)

const row = (term: string, description: string): string =>
  `| \`${term.replaceAll('|', String.raw`\|`)}\` | ${escaped(description)} |`

const table = (subject: string, rows: readonly string[]): string[] =>
  rows.length === 0 ? [] : [[`| ${subject} | description |`, '|---|---|', ...rows].join('\n')]

const prose = (text: string): string => help.boxWrap(escaped(text), 150)

const optionRows = (options: readonly Option[]): string[] =>
  options.filter(({ hidden }) => !hidden).map((option) => row(option.flags, help.optionDescription(option)))

const subcommandsOf = (command: Command): Command[] =>
  help.visibleCommands(command).filter((child) => child.name() !== 'help')

const linkTo = (command: Command): string =>
  `[\`${fullName(command)}\`](#samsa-${fullName(command).replaceAll(' ', '-')})`

const clientRows = optionRows(new SamsaCommand().clientOptions().options)

/** Returns the notes and examples that follow the flags in a command's help, regardless of the terminal's width. */
function notesOf(command: Command): string[] {
  const parts: string[] = []
  command.configureOutput({ writeOut: (text) => parts.push(text.trim()) }).outputHelp()
  return parts.slice(1).flatMap((part) => {
    if (/^Examples?:/.test(part)) return [`\`\`\`${part.replace(/.*/, '').replaceAll('\n  ', '\n')}\n\`\`\``]
    const paragraphs = part.replaceAll('\n  ', ' ').split('\n')
    return paragraphs.filter((text) => text !== exitCodeHelp).map(prose)
  })
}

function sectionsOf(command: Command, level: number): string[] {
  const heading = `${'#'.repeat(level)} samsa ${fullName(command)}`
  const description = prose(`${command.description().replace(/^./, (first) => first.toUpperCase())}.`)
  const children = subcommandsOf(command)
  if (children.length > 0) return [heading, description, ...children.flatMap((child) => sectionsOf(child, level + 1))]
  const operands = command.registeredArguments.map((argument) => {
    const name = argument.name() + (argument.variadic ? '...' : '')
    return row(argument.required ? `<${name}>` : `[${name}]`, help.argumentDescription(argument))
  })
  const flags = optionRows(command.options)
  const isClient = clientRows.every((shared) => flags.includes(shared))
  return [
    heading,
    isClient ? `${description}\nAccepts the [client flags](#client-flags).` : description,
    ...table('argument or flag', [...operands, ...flags.filter((flag) => !isClient || !clientRows.includes(flag))]),
    ...notesOf(command),
  ]
}

export function commandsPage(): string {
  const commands = subcommandsOf(makeProgram(true))
  const overview = commands.map((command) => `| ${linkTo(command)} | ${escaped(help.subcommandDescription(command))} |`)
  const blocks = [
    '# Commands and flags',
    '<!-- Generated from the help of the commands by `npm run generate`. Do not edit. -->',
    '[Command conventions](command-conventions.md) explains exit codes, the choice of a cluster, and input formats.',
    ...table('command', overview),
    '## Client flags',
    ...table('flag', clientRows),
    ...commands.flatMap((command) => sectionsOf(command, 2)),
  ]
  return `${blocks.join('\n\n')}\n`
}
