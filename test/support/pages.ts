/** Reads the documentation, for tests that compare it with the code. */
import { readFileSync } from 'node:fs'

/** Returns the text between a heading and the next heading. Throws if the page has no such heading. */
export function pageSection(path: string, heading: string): string {
  const parts = readFileSync(path, 'utf8').split(/^(#+ .*)$/m)
  const at = parts.indexOf(heading)
  if (at === -1) throw new Error(`${path} has no heading "${heading}"`)
  return parts[at + 1] ?? ''
}

/** A command that a page shows. */
export interface PageCommand {
  readonly text: string
  /** The expected output, or undefined if the page does not show it. */
  readonly output?: string
  /** Whether the command is inline code, which may omit required arguments. */
  readonly isInline?: true
}

/** Matches the lines of a code block that are commands. Other lines are file contents, source code or output. */
const programs = /^(?:samsa|npx|npm|seq|echo|kcat|node) /

function blockCommands(block: string): PageCommand[] {
  if (!/^\$ /m.test(block))
    return block
      .split('\n')
      .filter((line) => programs.test(line))
      .map((line) => ({ text: line.replace(/ {3,}.*| +# .*/, '') }))
  return block
    .split(/^\$ /m)
    .slice(1)
    .map((step) => {
      const [text = '', ...output] = step.trimEnd().split('\n')
      return output.length === 0 ? { text } : { text, output: output.join('\n') }
    })
}

/**
 * Returns the commands of a page in order: all commands in code blocks, and each distinct inline `samsa` command in
 * tables and sentences. An inline command name without arguments is only a mention, and is skipped.
 */
export function pageCommands(path: string): PageCommand[] {
  const seen = new Set<string>()
  const parts = readFileSync(path, 'utf8').matchAll(/^```(\w*)\n([^]*?)^```|`((?:npx )?samsa [^`]+)`/gm)
  return [...parts].flatMap(([, language, block, inline]) => {
    if (block !== undefined) {
      const commands = language === '' ? blockCommands(block) : []
      for (const { text } of commands) seen.add(text)
      return commands
    }
    const text = inline ?? ''
    if (!/samsa (?:\w+ [^ ]|--)/.test(text) || seen.has(text)) return []
    seen.add(text)
    return [{ text, isInline: true }]
  })
}

/** Returns the commands of a page that follow a prompt, each with its exact output. `file` is the argument of `cat`. */
export function promptedSteps(page: string) {
  const steps = [...page.matchAll(/^```\n([^]*?)^```/gm)].flatMap(([, block]) => block.split(/^\$ /m).slice(1))
  return steps.map((step) => {
    const [command, ...output] = step.split('\n')
    return { command, expected: output.join('\n'), file: /^cat (\S+)$/.exec(command)?.[1] }
  })
}
