/** Registers `samsa exec` and `samsa fixture`. */
import type { CliCommand, SamsaCommand } from '../shared/base-command.ts'
import { declareExec, declareFixture } from './flags.ts'

export function addExec(program: CliCommand): void {
  declareExec(program).handler(async () => (await import('./exec.ts')).exec)
}

export function addFixture(program: CliCommand): void {
  declareFixture(program).handler(async () => (await import('./fixture.ts')).fixture)
}

/** Inserts "--" before the command that `exec` runs, if it is missing, so that samsa does not parse its options. */
export function separateCommand(program: SamsaCommand, words: readonly string[]): readonly string[] {
  if (words[0] !== 'exec') return words
  const options = program.commands.find((command) => command.name() === 'exec')?.options ?? []
  for (let index = 1; index < words.length; index++) {
    const word = words[index] ?? ''
    if (word === '--') return words
    if (!word.startsWith('-')) return [...words.slice(0, index), '--', ...words.slice(index)]
    if (options.some(({ long, required }) => long === word && required)) index++
  }
  return words
}
