/** Registers `samsa completion`, and the hidden `samsa complete` that its scripts call. */
import type { CliCommand } from '../shared/base-command.ts'

export function addCompletion(program: CliCommand): void {
  const load = () => import('./completion.ts')
  program
    .command('completion')
    .description('print the completion script for a shell')
    .argument('<shell>', 'bash, zsh or fish')
    .examples(
      'samsa completion bash > ~/.local/share/bash-completion/completions/samsa',
      'samsa completion fish > ~/.config/fish/completions/samsa.fish',
    )
    .handler(async () => (await load()).completion)
  program
    .command('complete', { hidden: true })
    .argument('[words...]')
    .allowUnknownOption()
    .helpOption(false)
    .handler(async () => (await load()).complete, program.built)
}
