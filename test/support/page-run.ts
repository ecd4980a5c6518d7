/**
 * Runs the commands of a documentation page in their order, in one shell and on a cluster that the page itself starts.
 * What a page prints must be what the commands print, but for numbers that differ from run to run.
 */
import { chmod, mkdir, symlink, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type { Test } from 'tap'
import { assertMatch } from './assertions.ts'
import { type Child, startChild } from './children.ts'
import { runCommand } from './commands.ts'
import { program, removeFolder, temporaryFolder } from './node-process.ts'
import { type PageCommand, pageCommands } from './pages.ts'
import { until } from './waiting.ts'

/** What a test needs to know of a page. The test fails when a command named here is no longer in the page. */
export interface PageRun {
  /** Commands that a reader has run before. */
  readonly before?: readonly string[]
  /** By name, with their text. */
  readonly files?: Readonly<Record<string, string>>
  /** What runs in place of a command, such as one with a placeholder, or one that would never end. */
  readonly instead?: Readonly<Record<string, string>>
  /** Commands that cannot run in a test, with the reason. */
  readonly omitted?: Readonly<Record<string, string>>
}

/** These only show something, so they can be repeated until the cluster has got there. */
const shows =
  /^samsa (?:status|explain|group (?:list|lag|members|describe)|storage dump|(?:topic|cluster|quorum) describe) ?/

/** The output of these is made of records, whose numbers are exact. */
const printsRecords = /\b(?:samsa (?:consume|sql)|wc -l)\b/

/** The command `samsa` takes free ports, and npx has nothing to look for. */
const commands = {
  samsa: `#!/bin/sh
case "$1 $*" in
  *--port*) ;;
  up*) [ -e .samsa/cluster.json ] || set -- "$@" --port 0 ;;
esac
exec "${process.execPath}" "${program}" "$@"
`,
  npx: '#!/bin/sh\nexec "$@"\n',
}

/** They need no shell, so that processes which keep the program loaded can run them. That saves CPU time. */
const isSimple =
  /^samsa (?:config|group|topic|quorum|cluster|transaction|explain|status|storage|reassign|consume|save|down|chaos (?!run|app)\w+)(?: [\w./:=,-]+)*$/

class Shell {
  readonly #child: Child
  readonly #folder: string
  #read = 0

  constructor(child: Child, folder: string) {
    this.#child = child
    this.#folder = folder
  }

  async run(command: string): Promise<{ readonly code: number | null; readonly output: string }> {
    if (isSimple.test(command)) {
      const env = { SAMSA_BOOTSTRAP: '' }
      const { code, stdout, stderr } = await runCommand(command.split(' ').slice(1), { cwd: this.#folder, env })
      return { code, output: (stdout + stderr).replaceAll(this.#folder, '/tmp/tour') }
    }
    // What writes to a file in the background may say at any time that it waits.
    const errors = / > \w+ &$/.test(command) ? '2> /dev/null' : '2>&1'
    this.#child.process.stdin?.write(`{ ${command}\n} < /dev/null ${errors}; echo "[ended: $?]"\n`)
    const [all, output = '', code] = await until(
      command,
      () => /^([^]*?)\[ended: (\d+)\]\n/.exec(this.#child.stdout().slice(this.#read)) ?? undefined,
      120_000,
    )
    this.#read += all.length
    return { code: Number(code), output: output.replaceAll(this.#folder, '/tmp/tour') }
  }
}

/** Without what differs from run to run. Numbers that count something stay, but for the partitions that got records. */
function plain(output: string, isExact: boolean): string {
  const text = output
    .replaceAll(/(records to "\w+"), \d partitions/g, '$1')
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

/** `…` in a page stands for any text. Which node is the first to be in some state differs, and so does the order. */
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
    if (!isRight && shows.test(command) && performance.now() < deadline) {
      await setTimeout(200)
      continue
    }
    t.ok(isRight, text, { command, code, output, expected })
    return
  }
}

/** Runs a whole page. Files that it prints with `cat` are there. */
export async function runPage(t: Test, path: string, page: PageRun): Promise<void> {
  const { before = [], files = {}, instead = {}, omitted = {} } = page
  const folder = await temporaryFolder()
  const bin = join(folder, 'bin')
  const work = join(folder, 'tour')
  await mkdir(bin)
  await mkdir(join(work, 'node_modules'), { recursive: true })
  for (const [name, text] of Object.entries(commands)) {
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
  const shell = new Shell(child, work)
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
    await check(t, shell, command, instead[command.text] ?? command.text)
  }
  t.comment(`${path}: ${run.length} of ${found.length} commands`)
}
