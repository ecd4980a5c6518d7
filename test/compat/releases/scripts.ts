/** Scripts as users write them. Each step has the exit code and the value on which its script relies. */
import { join } from 'node:path'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'

/** Runs a command line with one build. */
export type Run = (
  words: readonly string[],
  options: { readonly input: string; readonly cwd: string; readonly env: Readonly<Record<string, string>> },
) => Promise<{ readonly code: number | null; readonly stdout: string }>

interface Step {
  /** `$A` is the address of the local cluster, and `$B` is the address of a second cluster. */
  readonly line: string
  readonly input?: string
  readonly code?: number
  /** Extracts `value` from the output. By default, the value is the output itself. */
  readonly pick?: (stdout: string) => unknown
  readonly value?: unknown
  /** The step is repeated until its output matches. */
  readonly awaits?: RegExp
}

const mirror = (name: string): string =>
  `mirror --from $A --to $B --topics ${name} --rename ${name}=all --group mirror-${name} -e`
const nodesOf = (kind: string) => (stdout: string) =>
  JSON.parse(stdout).findings.flatMap((finding) => (finding.kind === kind ? finding.nodes : []))
const states = (stdout: string) =>
  JSON.parse(stdout)
    .nodes.map(({ state }) => state)
    .join()

/** The scripts, which run in this order on the same clusters. */
const scripts: Readonly<Record<string, readonly Step[]>> = {
  deployment: [
    { line: 'topic create eu us app.events app-events tmp-1 old -p 1' },
    { line: 'topic create eu', code: 6 },
    { line: 'topic describe missing', code: 5 },
    {
      line: 'kafka-topics.sh --describe --topic app.events --json',
      pick: (out) => out.match(/app.events/g),
      value: ['app.events'],
    },
    { line: 'topic delete tmp-* --yes' },
    { line: 'topic delete old -b $A --dir missing --json', pick: JSON.parse, value: { deleted: ['old'], errors: [] } },
  ],
  'two mirrors into one topic': [
    { line: 'produce eu', input: '1\n2\n' },
    { line: 'produce us', input: '3\n' },
    { line: mirror('eu') },
    { line: mirror('us') },
    { line: 'produce all -b $B', input: 'test\n' },
    { line: 'produce eu', input: '4\n' },
    { line: mirror('eu') },
    { line: 'consume all -e -b $B --isolation uncommitted', value: '1\n2\n3\ntest\n4\n' },
  ],
  'a guard for moved groups': [
    { line: 'consume eu --group billing --max 2', value: '1\n2\n' },
    { line: mirror('eu'), code: 6 },
  ],
  'a monitor during failures': [
    { line: 'chaos kill 3' },
    { line: 'status --json', awaits: /"fenced":true/, code: 3, pick: nodesOf('fenced'), value: [3] },
    { line: 'status --json', code: 3, pick: nodesOf('dead'), value: [3] },
    { line: 'consume us -e', value: '3\n' },
    { line: 'chaos kill 2' },
    {
      line: 'status --json',
      awaits: /"quorum":null.*"state":"running"/,
      code: 3,
      pick: states,
      value: 'running,dead,dead',
    },
  ],
}

/** Runs all scripts on new clusters, and returns the expected and the actual result of each step. */
export async function playScripts(run: Run): Promise<readonly { name: string; expected: string; actual: string }[]> {
  const cwd = await temporaryFolder()
  const env = { SAMSA_PROFILES_FILE: join(cwd, 'profiles.json'), SAMSA_BOOTSTRAP: '', SAMSA_DIR: '', SAMSA_PROFILE: '' }
  const samsa = (line: string, input = '') => run(line.split(' '), { input, cwd, env })
  const small = '--set offsets.topic.num.partitions=1 --set transaction.state.log.num.partitions=1'
  const up = async (flags: string): Promise<string> =>
    JSON.parse((await samsa(`up --port 0 --timeout 120 --json ${small} ${flags}`)).stdout).bootstrap
  const results = []
  try {
    const addresses = { $A: await up('--nodes 3'), $B: await up('--nodes 1 --dir other') }
    for (const [script, steps] of Object.entries(scripts))
      for (const { line, input, code = 0, pick = String, value, awaits = /^/ } of steps) {
        const timeout = /^(status|chaos)/.test(line) ? '' : ' --timeout 120'
        const result = await until(line, async () => {
          const attempt = await samsa(line.replaceAll(/\$[AB]/g, (name) => addresses[name]) + timeout, input)
          return awaits.test(attempt.stdout) ? attempt : undefined
        })
        const actual = {
          code: result.code,
          value: value === undefined ? undefined : result.stdout && pick(result.stdout),
        }
        results.push({
          name: `${script}: ${line}`,
          expected: JSON.stringify({ code, value }),
          actual: JSON.stringify(actual),
        })
      }
    return results
  } finally {
    for (const dir of ['.samsa', 'other']) await samsa(`down --wipe --grace 1 --dir ${dir}`)
    await removeFolder(cwd)
  }
}
