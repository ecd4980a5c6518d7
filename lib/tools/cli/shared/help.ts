/**
 * Formats help. `samsa`, and `samsa --help` on a terminal, show a short front page with the most common commands. All
 * commands are listed with `--all`, and also when the output is piped, because scripts parse that list.
 */
import { type Command, Help } from 'commander'
import { exitCodeHelp } from '../../common/failure.ts'

/** A heading in the list of all commands. */
export interface HelpSection {
  readonly heading: string
  readonly isOnFrontPage?: true
}

/** The heading of the commands that neither the help on a terminal nor completion offers. */
export const hiddenHeading = 'Other commands'

const maxWidth = 120
/** On a narrow terminal, the description of a long term starts on the next line. */
const narrow = { columns: 80, term: 20 }

/** Returns the width of the terminal, falling back to COLUMNS. */
function helpWidth(): number {
  const columns = process.stdout.columns || Number(process.env['COLUMNS'])
  return Math.min(columns > 0 ? columns : 100, maxWidth)
}

/** Formats the help of a command, adapting it to the terminal's width. */
export class CliHelp extends Help {
  override helpWidth = helpWidth()
  override minWidthToWrap = 20
  override showGlobalOptions = false
  protected isPiped = false

  override prepareContext({ error }: { readonly error?: boolean }): void {
    // Help is printed to stderr, with `error` set, if the command line has no command.
    this.isPiped = error !== true && !process.stdout.isTTY
  }

  override visibleCommands(command: Command): Command[] {
    return super.visibleCommands(command).filter((child) => this.isPiped || child.helpGroup() !== `${hiddenHeading}:`)
  }

  /** Omits the arguments of top-level commands, to leave room for their descriptions. */
  override subcommandTerm(command: Command): string {
    const isFirst = command.parent?.parent === null
    return isFirst ? command.name() : super.subcommandTerm(command).replace(' [options]', '')
  }

  override padWidth(command: Command, helper: Help): number {
    const width = super.padWidth(command, helper)
    return this.helpWidth < narrow.columns ? Math.min(width, narrow.term) : width
  }

  override formatItem(term: string, termWidth: number, description: string, helper: Help): string {
    if (term.length <= termWidth || description === '') return super.formatItem(term, termWidth, description, helper)
    return `  ${term}\n${super.formatItem('', termWidth, description, helper)}`
  }
}

/** Formats the help of the root command. */
export class ProgramHelp extends CliHelp {
  readonly #sections: readonly HelpSection[]
  readonly #listsAll: boolean

  constructor(sections: readonly HelpSection[], listsAll: boolean) {
    super()
    this.#sections = sections
    this.#listsAll = listsAll
  }

  override formatHelp(program: Command, helper: Help): string {
    return this.#listsAll || this.isPiped
      ? `${super.formatHelp(program, helper)}\n${paragraph(exitCodeHelp)}\n`
      : this.#frontPage(program)
  }

  #frontPage(program: Command): string {
    const all = this.visibleCommands(program)
    const shown = this.#sections.flatMap(({ heading, isOnFrontPage }) => {
      const commands = all.filter((command) => command.helpGroup() === `${heading}:`)
      return isOnFrontPage === true ? [{ heading, own: commands }] : []
    })
    const width = Math.max(...shown.flatMap(({ own: commands }) => commands.map((command) => command.name().length)))
    const texts = shown.map(({ heading, own: commands }) => {
      const items = commands.map((command) =>
        this.formatItem(command.name(), width, this.subcommandDescription(command), this),
      )
      return `${heading}:\n${items.join('\n')}\n`
    })
    return [
      `${this.boxWrap(program.description(), this.helpWidth)}\n`,
      ...texts,
      'samsa COMMAND --help   how to use a command',
      'samsa --help --all     all commands\n',
    ].join('\n')
  }
}

/** The description of `--map`, which several commands have. */
export const recordMapHelp = 'JavaScript file whose default export is called for each record to transform or drop it'

/** Wraps a paragraph for help, and indents all its lines but the first. */
export function paragraph(text: string): string {
  return new Help().boxWrap(text, helpWidth() - 2).replaceAll('\n', '\n  ')
}
