/** Tests each fault of `samsa chaos` on real nodes: injecting it, its effect, and healing it. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { parseDelay, parseSides, parseLoss, parseSkew } from '../../../../lib/tools/chaos/fault-values.ts'
import { Failure } from '../../../../lib/tools/common/failure.ts'
import { describeFault } from '../../../../lib/tools/local-chaos/fault-injection.ts'
import { assertExcludes, assertMatch } from '../../../support/assertions.ts'
import { runCommand } from '../../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

interface NodeShape {
  readonly id: number
  readonly port: number | null
  readonly pid: number
  readonly state: string
}

interface StatusShape {
  readonly nodes: readonly NodeShape[]
  readonly quorum: { readonly leaderId: number; readonly leaderEpoch: number } | null
}

interface PartitionShape {
  readonly leader: number
  readonly isr: readonly number[]
  readonly endOffset: number
}

interface OutcomeShape {
  readonly action: string
  readonly nodes: readonly {
    readonly id: number
    readonly outcome: string
    readonly changed: boolean
    readonly faults: readonly { readonly kind: string }[] | null
  }[]
}

/** Runs commands on a new cluster, which is deleted after the test. */
async function clusterOf(t: Test, up: string) {
  const folder = await temporaryFolder()
  const dir = join(folder, 'c')
  const run = async (command: string) =>
    runCommand([...command.split(/ +/), '--dir', dir], { env: { SAMSA_BOOTSTRAP: '' } })
  const must = async (command: string, codes = [0]): Promise<string> => {
    const { code, stdout, stderr } = await run(command)
    if (!codes.includes(code))
      throw new Error(`samsa ${command}: ${String(code)}\n${stdout}${stderr}\n${(await run('logs -n 40')).stdout}`)
    return stdout
  }
  t.teardown(async () => {
    await run('down --wipe --grace 2')
    await removeFolder(folder)
  })
  const { nodes } = JSON.parse(await must(`up ${up} --port 0 --json`)) as StatusShape
  /** The addresses of all nodes except `without`. */
  const addressesWithout = (without: number): string =>
    nodes.flatMap(({ id, port }) => (id === without || port === null ? [] : [`127.0.0.1:${port}`])).join(',')
  const partition = async (index: number, without: number): Promise<PartitionShape> => {
    // An isolated leader does not report its end offset, so the command exits with 3 until it has been replaced.
    const codes = without === 0 ? [0] : [0, 3]
    const described = await must(`topic describe t --json --bootstrap ${addressesWithout(without)}`, codes)
    const { topics } = JSON.parse(described) as { topics: [{ partitionList: PartitionShape[] }] }
    const info = topics[0].partitionList[index]
    if (info === undefined) throw new Error(`there is no partition ${index}`)
    return info
  }
  return {
    folder,
    nodes,
    run,
    must,
    partition,
    outcomes: async (command: string) => JSON.parse(await must(`${command} --json`)) as OutcomeShape,
    status: async () => JSON.parse((await run('status --json')).stdout) as StatusShape,
    inSync: (index: number) => until('all are in sync', async () => (await partition(index, 0)).isr.length === 3),
    refused: async (command: string, code: number, words: RegExp) =>
      assertMatch(t, await run(command), { code, stderr: words }, command),
  }
}

t.test('the cluster works around a cut link and a slow CPU, and "status" names them', async (t) => {
  const { folder, run, must, status, inSync, refused } = await clusterOf(t, '')
  const controller = (await status()).quorum?.leaderId
  const [b, c] = [1, 2, 3].filter((id) => id !== controller)
  await must('topic create t --partitions 3 --replication-factor 3')
  await refused(`chaos link ${b} ${b}`, 2, /a link has two different nodes/)
  await refused(`chaos cpu-slow ${b} --share 100%`, 2, /"100%" is not a valid share/)
  await refused('chaos run --max-outage 3', 2, /Use a time with a unit/)
  const untilNamed = (text: RegExp) =>
    until(`status prints ${text}`, async () => {
      const { code, stdout } = await run('status')
      return code === 1 && text.test(stdout)
    })

  assertMatch(t, await must(`chaos link ${b} ${c}`), new RegExp(`Node ${b} .* is cut off from node ${c}\\.`))
  await writeFile(join(folder, 'one'), 'one\n')
  for (const partition of [0, 1, 2])
    await must(`produce t ${join(folder, 'one')} --partition ${partition} --timeout 15`)
  const link = new RegExp(`The link between nodes ${b} and ${c} is slow or broken: .* with as few as 2 of 3 copies`)
  await untilNamed(link)
  assertMatch(t, await must('explain t'), link)
  await must('chaos heal')
  await inSync(0)

  assertMatch(t, await must(`chaos cpu-slow ${b}`), /runs for only 100 ms of every 667 ms/)
  await untilNamed(new RegExp(`Node ${b} is slow: pauses of its process take`))
  await until('the leader has handed over', async () => /was slow as the leader/.test(await must('explain t')))
  await must('chaos heal')
  await until('status exits with 0', async () => (await run('status')).code === 0)
})

t.test('leadership fails over during network faults, and "chaos heal" removes all faults', async (t) => {
  const { run, must, outcomes, status, partition, inSync, refused } = await clusterOf(t, '')
  await must('topic create t --partitions 3 --replication-factor 3')
  await inSync(0)

  await refused('chaos kill leader:t', 2, /topic "t" has 3 partitions\.\n +Specify one, such as leader:t\/0\./)
  const isolated = await outcomes('chaos isolate leader:t/0')
  const id = isolated.nodes[0]?.id ?? 0
  assertMatch(t, isolated, {
    action: 'isolate',
    nodes: [{ id, outcome: 'is isolated', changed: true, faults: [{ kind: 'cut', peers: 'all', direction: 'both' }] }],
  })
  await until('another leader, and an ISR without the isolated node', async () => {
    const { leader, isr } = await partition(0, id)
    return leader !== id && !isr.includes(id)
  })
  assertMatch(
    t,
    await outcomes(`chaos heal ${id}`),
    { nodes: [{ id, outcome: 'is healed', changed: true, faults: [] }] },
    'clients can still reach it',
  )
  await inSync(0)
  assertMatch(t, await must('chaos heal'), /had no faults/)

  const before = (await until('a leader', async () => (await status()).quorum ?? undefined)).leaderId
  const output = await must('chaos isolate controller --in')
  assertMatch(t, output, new RegExp(`^Node ${before} \\(pid \\d+\\) receives nothing from other nodes\\.\n$`))
  await until('another controller', async () => {
    const { quorum } = await status()
    return quorum !== null && quorum.leaderId !== before
  })
  await must('chaos heal')
  await inSync(0)

  const [one = 0, ...rest] = [1, 2, 3].sort((a) => (a === before ? -1 : 1))
  assertMatch(
    t,
    await must(`chaos split ${one}/${rest.join()}`),
    new RegExp(`Node ${one} .+ is cut off from nodes ${rest.join(' and ')}\\.`),
  )
  await until('the larger side notices', async () => !(await partition(0, one)).isr.includes(one))
  assertMatch(
    t,
    await outcomes(`chaos heal ${one}`),
    { nodes: [1, 2, 3].map((nodeId) => ({ id: nodeId, changed: true, faults: [] })) },
    'both ends are healed',
  )
  await inSync(0)

  assertMatch(
    t,
    await must('chaos slow 2 --delay 20ms --loss 5%'),
    /^Node 2 .+ has slow links \(\+20 ms, 5% lost\)\.\n$/,
  )
  assertMatch(
    t,
    await must('chaos slow random --delay 30 --out'),
    /^Node \d .+ has slow outgoing links \(\+30 ms\)\.\n$/,
    'with the chosen node',
  )
  await must('topic create slow --partitions 1 --replication-factor 3')
  await refused('chaos kill leader:slo/0', 5, /topic "slo" does not exist\.\n/)
  // The lookup of similar names has a short timeout, so it may fail on a busy machine.
  await until('a suggestion', async () => /Did you mean "slow"\?/.test((await run('chaos kill leader:slo/0')).stderr))
  await must('chaos heal')
  t.equal((await run('status')).code, 0)
})

t.test(
  'injects disk and clock faults; a leader with a full disk gives up leadership and recovers without a restart',
  async (t) => {
    const { folder, nodes, must, outcomes, run, status, partition, inSync, refused } = await clusterOf(
      t,
      '--set samsa.blocking.writes.enable=false',
    )
    await must('topic create t --partitions 1 --replication-factor 3')
    const file = join(folder, 'lines')
    await writeFile(file, 'a\nb\nc\n')
    await must(`produce t ${file}`)
    const full = (await outcomes('chaos disk-full leader:t')).nodes[0]?.id ?? 0
    assertMatch(t, await must(`produce t ${file} --timeout 30`), '', 'more records are acknowledged')
    await until('another leads', async () => {
      const { leader, isr } = await partition(0, full)
      return leader !== full && !isr.includes(full)
    })
    t.equal((await partition(0, full)).endOffset, 6)
    t.equal(
      (await status()).nodes.find(({ id }) => id === full)?.state,
      'running',
      'the node did not exit and was not fenced',
    )
    await must('chaos heal')
    await inSync(0)
    t.strictSame(
      (await status()).nodes.map(({ pid }) => pid),
      nodes.map(({ pid }) => pid),
    )

    await must('chaos disk-slow leader:t --delay 10s')
    const unconfirmed = await run(`produce t ${file} --timeout 1 --json --input lines`)
    assertMatch(t, unconfirmed, {
      code: 3,
      stderr: /^samsa: 3 of 3 records were not acknowledged, and may have been stored: /,
    })
    assertMatch(t, JSON.parse(unconfirmed.stdout), { records: 0, failed: 3, unknown: 3 })
    await must('chaos heal')

    assertMatch(t, await outcomes('chaos disk-slow all --delay 30ms'), {
      nodes: [1, 2, 3].map((id) => ({ id, faults: [{ kind: 'diskSlow', delayMs: 30 }] })),
    })
    assertMatch(t, await must('chaos skew 2 -30s'), /^Node 2 .+ has a clock that is 30\.0 s behind\.\n$/)
    assertMatch(t, await outcomes('chaos skew 3 +2h'), {
      nodes: [{ id: 3, faults: [{ kind: 'diskSlow' }, { kind: 'skew', skewMs: 7_200_000 }] }],
    })
    await must(`produce t ${file} --timeout 30`)
    assertMatch(t, await must('chaos heal'), /Node 1 .+ is healed\.\nNode 2 .+ is healed\.\nNode 3 .+ is healed\.\n/)

    await must('chaos disk-slow 1')
    await must('chaos kill 1')
    await refused('chaos slow 1 --delay 1s', 6, /node 1 is not running\.\n +Start it with "samsa chaos start 1 /)
    const partly = await run('chaos slow all --delay 1s')
    assertMatch(
      t,
      partly,
      {
        code: 6,
        stdout: /^Node 2 .+ has slow links[^\n]+\nNode 3 .+ has slow links[^\n]+\n$/,
        stderr: /node 1 is not running/,
      },
      'the other outcomes are shown',
    )
    await must('chaos heal 2 3')
    await refused('chaos split 1/2,4', 5, /there is no node 4/)
    assertMatch(t, await must('chaos heal 1'), /is not running, and has no faults/)
    await must('chaos start 1')
    assertMatch(t, await must('chaos heal 1'), /had no faults/, 'a restart clears the faults')
    await must('chaos pause 2')
    await refused('chaos disk-full 2', 6, /node 2 is paused\.\n +Resume it with "samsa chaos resume 2 /)
    assertMatch(t, await must('chaos heal'), /Node 2 .+ is paused, and keeps its faults/)
    assertMatch(t, await must('chaos resume random'), /^Node 2 .+ resumed/)
    await refused('chaos kill leader:nothing/0 --timeout 3', 5, /topic "nothing" does not exist/)
    await refused('chaos kill leader:t/7', 5, /topic "t" has no partition 7: its only partition is 0/)
    // Exit code 1 reports a slow node or link, which a busy machine can cause for a while.
    await until('status exits with 0', async () => (await run('status')).code === 0)
  },
)

t.test('chaos handles nodes that have fault injection disabled, and dedicated controllers', async (t) => {
  const { must, status, refused } = await clusterOf(t, '--nodes 2 --controllers 1')
  const controller = (await status()).nodes.find(({ port }) => port === null)?.id ?? 0
  assertMatch(t, await must(`chaos isolate ${controller}`), /is isolated/, 'the fault is applied by its peers')
  await until('the quorum is lost', async () => (await status()).quorum === null)
  assertMatch(t, await must(`chaos heal ${controller}`), /Node 1 .+ is reconnected to node \d/)
  await until('the quorum is back', async () => (await status()).quorum !== null)
  assertExcludes(
    t,
    await must('chaos slow random --delay 1'),
    new RegExp(`^Node ${controller} `),
    'random chooses a broker',
  )
  await refused(`chaos disk-full ${controller}`, 6, /is a controller only: without a client listener/)

  const other = await clusterOf(t, '--nodes 1 --set chaos.enabled=false')
  await other.refused(
    'chaos disk-full 1',
    4,
    /node 1 does not allow faults: its chaos\.enabled is false\.\n[^]*--set chaos\.enabled=true/,
  )
})

t.test('chaos rejects invalid arguments', async (t) => {
  t.strictSame([parseDelay('200ms'), parseDelay('1.5s'), parseDelay('7')], [200, 1500, 7])
  t.strictSame([parseLoss('5%'), parseLoss('0.25'), parseLoss('100%')], [0.05, 0.25, 1])
  t.strictSame([parseSkew('+30s'), parseSkew('-500ms'), parseSkew('2h'), parseSkew('0')], [30_000, -500, 7_200_000, 0])
  t.strictSame(parseSides('1,2/3'), [[1, 2], [3]])
  const wrong: readonly (readonly [(text: string) => unknown, string])[] = [
    [parseDelay, '61s'],
    [parseDelay, '-1s'],
    [parseDelay, 'long'],
    [parseDelay, ''],
    [parseLoss, '101%'],
    [parseLoss, '1.1'],
    [parseLoss, '-1%'],
    [parseLoss, ''],
    [parseSkew, 'soon'],
    [parseSkew, '+25h'],
    [parseSkew, '--dir'],
    [parseSides, '1'],
    [parseSides, '1,2'],
    [parseSides, '1//2'],
    [parseSides, '1/1'],
    [parseSides, 'a/b'],
    [parseSides, ''],
  ]
  for (const [read, text] of wrong) {
    let outcome: unknown
    try {
      outcome = read(text)
    } catch (error) {
      outcome = error instanceof Failure ? error.exitCode : error
    }
    t.equal(outcome, 2, `"${text}"`)
  }
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  for (const command of ['chaos isolate 1', 'chaos split 1/2', 'chaos heal', 'chaos skew 1 +1s'])
    t.equal((await runCommand([...command.split(' '), '--dir', folder])).code, 5, command)
  assertMatch(t, await runCommand(['chaos', 'slow', '1', '--dir', folder]), {
    code: 2,
    stderr: /--delay 200ms, --loss 5%/,
  })
})

t.test('formats a description for each kind of fault', async (t) => {
  t.strictSame(
    [
      describeFault({ kind: 'cut', peers: 'all', direction: 'both' }),
      describeFault({ kind: 'cut', peers: [2], direction: 'in' }),
      describeFault({ kind: 'cut', peers: [2, 3], direction: 'out' }),
      describeFault({ kind: 'slow', peers: 'all', direction: 'both', delayMs: 200, lossRate: 0.05 }),
      describeFault({ kind: 'slow', peers: [3], direction: 'in', delayMs: 0, lossRate: 0.125 }),
      describeFault({ kind: 'diskFull' }),
      describeFault({ kind: 'diskSlow', delayMs: 50 }),
      describeFault({ kind: 'skew', skewMs: 30_000 }),
    ],
    [
      'cut off from all nodes',
      'receives nothing from node 2',
      'cannot send to nodes 2 and 3',
      'slow links (+200 ms, 5% lost)',
      'slow incoming links with node 3 (12.5% lost)',
      'disk full',
      'disk slow by 50 ms per write',
      'clock 30.0 s ahead',
    ],
  )
})
