/**
 * Runs the commands of a documentation page in order, in one shell, against a cluster that the page itself starts.
 * Their output must match the output on the page, except for numbers that vary between runs.
 */
import { chmod, mkdir, symlink, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type { Test } from 'tap'
import { assertMatch } from './assertions.ts'
import { type Child, startChild } from './children.ts'
import { runCommand } from './commands.ts'
import { patientDetectors, setOptions } from './failure-detectors.ts'
import { program, removeFolder, temporaryFolder } from './node-process.ts'
import { type PageCommand, pageCommands } from './pages.ts'
import { until } from './waiting.ts'

/** An emulation of another operating system. */
export interface OtherSystem {
  /** The path of a script that runs `samsa` on that system. */
  readonly launcher: string
  /** Translates the paths in an output to those of this machine. */
  withUnixPaths(text: string): string
}

/** Settings for testing a page. The test fails if `instead` or `omitted` names a command that is not on the page. */
export interface PageRun {
  /** Setup commands that the page assumes the reader has already run. */
  readonly before?: readonly string[]
  /** The configs of a new cluster. The default keeps a busy machine from adding failures to the output. */
  readonly configs?: Readonly<Record<string, string>>
  /** Contents of files to create, by file name. */
  readonly files?: Readonly<Record<string, string>>
  /** Replacements for commands, such as those that contain a placeholder or never exit. */
  readonly instead?: Readonly<Record<string, string>>
  /** Commands that cannot run in a test, with the reason. */
  readonly omitted?: Readonly<Record<string, string>>
  /** Whether new clusters get `--secure`, and commands with `--bootstrap` get the administrator's credentials. */
  readonly isSecure?: boolean
  /** Runs all `samsa` commands on another system. */
  readonly system?: OtherSystem
}

/** Read-only commands, which can be retried until the cluster reaches the expected state. */
const shows =
  /^samsa (?:status|explain|group (?:list|lag|members|describe)|storage dump|(?:topic|cluster|quorum) describe) ?/

/** Commands that print records. The numbers in their output must match exactly. */
const printsRecords = /\b(?:samsa (?:consume|sql)|wc -l)\b/

/** Whether `produce` prints this line depends on the machine. */
const slowWritesNotice = /^samsa: the cluster stores only .*\n/m

/** Wrapper scripts that give a new cluster free ports and its configs, and make `npx` skip the package lookup. */
const commands = ({ system, isSecure, configs = patientDetectors }: PageRun) => ({
  samsa: `#!/bin/sh
case "$1 $*" in
  *--port*) ;;
  *--bootstrap*) ${isSecure ? 'set -- "$@" --command-config .samsa/security/admin.properties' : ''} ;;
  up*) [ -e .samsa/cluster.json ] || set -- "$@" --port 0 ${setOptions(configs)}${isSecure ? ' --secure' : ''} ;;
esac
exec ${system === undefined ? `"${process.execPath}" "${program}"` : `"${system.launcher}"`} "$@"
`,
  npx: '#!/bin/sh\nexec "$@"\n',
})

/** Commands that need no shell. They run in processes that keep the program loaded, which saves CPU time. */
const isSimple =
  /^samsa (?:config|group|topic|quorum|cluster|transaction|explain|status|storage|reassign|consume|save|down|chaos (?!run|app)\w+)(?: [\w./:=,-]+)*$/

class Shell {
  readonly #child: Child
  readonly #folder: string
  readonly #system: OtherSystem | undefined
  #read = 0

  constructor(child: Child, folder: string, system: OtherSystem | undefined) {
    this.#child = child
    this.#system = system
    this.#folder = folder
  }

  async run(command: string): Promise<{ readonly code: number | null; readonly output: string }> {
    if (this.#system === undefined && isSimple.test(command)) {
      const env = { SAMSA_BOOTSTRAP: '' }
      const { code, stdout, stderr } = await runCommand(command.split(' ').slice(1), { cwd: this.#folder, env })
      return { code, output: (stdout + stderr).replaceAll(this.#folder, '/tmp/tour') }
    }
    // Discard the stderr of a background command that writes to a file, because it may print a notice at any time.
    const errors = / > \w+ &$/.test(command) ? '2> /dev/null' : '2>&1'
    this.#child.process.stdin?.write(`{ ${command}\n} < /dev/null ${errors}; echo "[ended: $?]"\n`)
    const [all, output = '', code] = await until(
      command,
      () => /^([^]*?)\[ended: (\d+)\]\n/.exec(this.#child.stdout().slice(this.#read)) ?? undefined,
      120_000,
    )
    this.#read += all.length
    const text = this.#system?.withUnixPaths(output) ?? output
    return { code: Number(code), output: text.replaceAll(this.#folder, '/tmp/tour') }
  }
}

/**
 * Masks the parts of an output that vary between runs. Counts are kept, except for the number of partitions that
 * received records.
 */
function plain(output: string, isExact: boolean): string {
  const text = output
    .replace(slowWritesNotice, '')
    .replaceAll(/(records to "\w+"), [\d…] partitions/g, '$1')
    .replaceAll(/[\d.]+ [kM]?B\b/g, 'SIZE')
    .replaceAll(/[\d.]+ m?s\b/g, 'TIME')
    .trim()
  if (isExact) return text
  return text
    .replaceAll(/(?<![\w-])[\w-]{22}(?![\w-])/g, 'ID')
    .replaceAll(/-?\d[\d:.,T-]*(?<![:.,])Z?(?! (?:partition|record|replica|node|member|change|offset|voter)s?\b)/g, 'N')
    .replaceAll(/[ \t]+/g, ' ')
    .replaceAll(/^ /gm, '')
}

const sorted = (text: string): string => text.split('\n').sort().join('\n')

/**
 * Returns whether the output matches. `…` on a page matches any text. Lines may appear in any order, because nodes
 * reach a state in a different order in each run.
 */
function fits(output: string, expected: string): boolean {
  if (sorted(output) === sorted(expected)) return true
  const parts = expected.split('…').map((part) => part.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`))
  return new RegExp(`^${parts.join('[^]*')}$`).test(output)
}

async function check(t: Test, shell: Shell, shown: PageCommand, command: string): Promise<void> {
  const { text, output: expected, isInline } = shown
  const isExact = printsRecords.test(command)
  const wanted = expected === undefined ? undefined : plain(expected, isExact)
  const deadline = performance.now() + 30_000
  for (;;) {
    const { code, output } = await shell.run(command)
    const isOnlyName =
      isInline === true && /^samsa: .*(?:argument missing|missing required argument|required option)/.test(output)
    const isRight = wanted === undefined ? code === 0 || isOnlyName : fits(plain(output, isExact), wanted)
    // On a busy machine, a command that must time out can do so before it has learned the cause.
    const isExpectedTimeout = code === 3 && expected?.startsWith('samsa: ') === true
    if (!isRight && (shows.test(command) || isExpectedTimeout) && performance.now() < deadline) {
      await setTimeout(200)
      continue
    }
    t.ok(isRight, text, { command, code, output, expected })
    return
  }
}

/** Runs all commands of a page. Files that the page shows with `cat` are created with the contents shown. */
export async function runPage(t: Test, path: string, page: PageRun): Promise<void> {
  const { before = [], files = {}, instead = {}, omitted = {} } = page
  const folder = await temporaryFolder()
  const bin = join(folder, 'bin')
  const work = join(folder, 'tour')
  await mkdir(bin)
  await mkdir(join(work, 'node_modules'), { recursive: true })
  for (const [name, text] of Object.entries(commands(page))) {
    await writeFile(join(bin, name), text)
    await chmod(join(bin, name), 0o755)
  }
  await symlink(resolve('.'), join(work, 'node_modules/samsa'))
  await symlink(resolve('node_modules/kafkajs'), join(work, 'node_modules/kafkajs'))
  for (const [name, text] of Object.entries(files)) await writeFile(join(work, name), text)

  const env = {
    ...process.env,
    PATH: `${bin}:${process.env['PATH'] ?? ''}`,
    SAMSA_BOOTSTRAP: '',
    NO_COLOR: '1',
  }
  const child = await startChild('/bin/bash', ['--norc'], { cwd: work, env })
  const shell = new Shell(child, work, page.system)
  t.teardown(async () => {
    await shell.run(
      'kill $(jobs -p); for dir in .samsa */cluster.json; do samsa down --wipe --grace 1 --dir "${dir%/cluster.json}"; done',
    )
    child.process.stdin?.end()
    await child.ended
    await removeFolder(folder)
  })

  const found = pageCommands(path)
  const named = [...Object.keys(instead), ...Object.keys(omitted)]
  t.strictSame(
    named.filter((command) => !found.some(({ text }) => text === command)),
    [],
    'the page still has all commands that the test names',
  )
  for (const command of before) assertMatch(t, await shell.run(command), { code: 0 }, command)
  const run = found.filter(({ text }) => omitted[text] === undefined)
  for (const command of run) {
    const file = /^cat (\S+)$/.exec(command.text)?.[1]
    if (file !== undefined) await writeFile(join(work, file), command.output ?? '')
    // A secure cluster prints further lines when it starts.
    const shown = page.isSecure && command.text.startsWith('samsa up') ? { ...command, output: undefined } : command
    await check(t, shell, shown, instead[command.text] ?? command.text)
  }
  t.comment(`${path}: ${run.length} of ${found.length} commands`)
}
