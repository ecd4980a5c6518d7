/** `samsa chaos run` judges a secured cluster through the protocol alone, and changes nothing outside its prefix. */
import { writeFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import t from 'tap'
import { processEntry } from '../../../../lib/platform/process-table.ts'
import { assertExcludes, assertMatch } from '../../../support/assertions.ts'
import { withoutOpenssl } from '../../../support/certificates.ts'
import { startChild } from '../../../support/children.ts'
import { patientDetectors, setOptions } from '../../../support/failure-detectors.ts'
import { removeClusterFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'
import { countMissing, scenarioFolder, startSecuredCluster, uncleanFlags } from './remote-scenes.ts'

t.setTimeout(900_000)

t.test('a run on a remote cluster', { skip: withoutOpenssl }, async (t) => {
  const folder = await scenarioFolder()
  const { cwd, env, shell, must } = folder
  t.teardown(() => removeClusterFolder(cwd))
  const detectors = setOptions({ ...patientDetectors, 'broker.session.timeout.ms': '5000' })
  const bootstrap = await startSecuredCluster(folder, `--racks a,b,c ${detectors}`)
  await must('samsa topic create orders --dir c && echo 1 | samsa produce orders --dir c')
  await must('samsa consume orders --group billing --max 1 --dir c')
  const inventory = () => must('for command in "topic export" "acl list" "user list"; do samsa $command --dir c; done')
  const before = await inventory()
  const remote = 'samsa chaos run --profile staging --rate 100 --recovery 120'
  const verdictOf = async (words) => JSON.parse((await shell(`${remote} --json ${words}`)).stdout)
  const restart = `sh -ec 'sh broker kill $SAMSA_CHAOS_LEADER; sleep 1; sh broker start $SAMSA_CHAOS_LEADER'`

  t.test('only a flag selects it, and never with a read-only profile or random faults', async (t) => {
    await must(`samsa profile create prod --bootstrap ${bootstrap} --read-only`)
    const refusals = {
      'SAMSA_PROFILE=staging samsa chaos run -- touch ran': [5, /never takes one from profile "staging"/],
      [`SAMSA_BOOTSTRAP=${bootstrap} samsa chaos run -- touch ran`]: [5, /never takes one from SAMSA_BOOTSTRAP/],
      'samsa profile use staging; samsa chaos run -- touch ran': [5, /--temporary/],
      'samsa chaos run --profile prod -- touch ran': [4, /read-only/],
      'samsa chaos run --profile staging': [2, /injects no faults/],
      'samsa chaos run --profile staging --workload admin -- touch ran': [2, /needs a local cluster/],
      'samsa chaos run --profile staging --nodes 3 -- touch ran': [2, /more than one cluster/],
    }
    for (const [line, [code, stderr]] of Object.entries(refusals))
      assertMatch(t, await shell(line), { code, stderr }, line)
    t.equal((await shell('test -e ran')).code, 1)
  })

  t.test('every workload passes a restart with the documented ACLs', async (t) => {
    for (const workload of ['records', 'transactions', 'groups'])
      assertMatch(t, await verdictOf(`--workload ${workload} -- ${restart}`), {
        result: 'passed',
        cluster: 'remote (profile "staging"), 3 brokers in racks a (1), b (2), c (3)',
        warnings: [/^The run saw neither the processes nor the logs/, /may not describe were not compared/],
      })
  })

  t.test('a script that does nothing is inconclusive, and the run heals nothing', async (t) => {
    await must('samsa chaos skew 2 +1s --dir c')
    assertMatch(t, await verdictOf('-- true'), { result: 'inconclusive', reasons: ['No fault was observed.'] })
    assertMatch(t, JSON.parse(await must('samsa status --json --dir c')).nodes[1].faults, [{ kind: 'skew' }])
    await must('samsa chaos heal --dir c')
  })

  t.test('the lost records of an unclean election are those that the log lacks', async (t) => {
    const { result, lostRecords, history, topic } = await verdictOf(`${uncleanFlags} --keep-topics -- sh -e unclean.sh`)
    const missing = await countMissing(
      resolve(cwd, history),
      await must(`samsa consume ${topic} --exit-at-end --dir c`),
    )
    t.strictSame({ result, lostRecords, isLoss: missing > 0 }, { result: 'failed', lostRecords: missing, isLoss: true })
    await must(`samsa topic delete ${topic} --dir c`)
  })

  t.test('the commands in its messages delete what --keep-topics has kept', async (t) => {
    for (const [workload, count] of Object.entries({ transactions: 2, groups: 1 })) {
      const { stderr } = await shell(`${remote} --workload ${workload} --keep-topics -- true`)
      const commands = stderr.match(/(?<=")samsa (topic delete|group delete) [^"]*/g)
      t.equal(commands.length, count)
      for (const command of commands) await must(command)
    }
  })

  t.test('Ctrl-C lets the script repair its fault', async (t) => {
    const child = await startChild('sh', ['-c', `exec ${remote} --workload transactions -- sh -e kill-leader.sh`], {
      cwd,
      env,
    })
    await until('the fault', () => child.stderr().includes('is not responding'), 300_000)
    child.process.kill('SIGINT')
    await child.ended
    t.equal(child.ending().code, 130, child.stdout() + child.stderr())
  })

  t.test('a daemon of the script survives, and a second Ctrl-C waits for its repair', async (t) => {
    const daemon = (name) => `(sleep 600 >/dev/null 2>&1 & echo $! >${name})`
    const script = `trap "sleep 1; sh repair" EXIT; trap "exit 1" TERM; ${daemon('first')}; echo began >&2; sleep 600`
    await writeFile(resolve(cwd, 'repair'), daemon('second'))
    const line = `exec ${remote} --workload groups -- sh -c '${script}'`
    const child = await startChild('sh', ['-c', line], { cwd, env })
    await until('the script', () => child.stderr().includes('began'), 300_000)
    await until('the second signal', () => child.process.kill('SIGINT') && child.stderr().includes('without a verdict'))
    await child.ended
    const pids = (await must('cat first second')).trim().split('\n').map(Number)
    const entries = await Promise.all(pids.map(processEntry))
    await shell(`kill ${pids.join(' ')}`)
    t.strictSame(
      [child.ending().code, ...entries.map((entry) => entry?.command.trim())],
      [130, 'sleep 600', 'sleep 600'],
    )
  })

  t.test('a missing permission ends the run before its script starts', async (t) => {
    await must('samsa acl remove chaos to write transactional-id "samsa-chaos-*" --dir c')
    const refused = await shell(`${remote} --workload transactions -- touch ran`)
    assertMatch(t, refused, { code: 4, stderr: /may not use the transactional ids/ })
    assertExcludes(t, await must('ls'), /^ran$/m)
    await must('samsa acl allow chaos to write transactional-id "samsa-chaos-*" --dir c')
  })

  t.test('all other resources are unchanged, and none of the runs remain', async (t) => {
    t.strictSame((await must('samsa group list --dir c')).match(/^[a-z]\S+/gm), ['billing'])
    assertMatch(t, await must('samsa group lag billing --json --dir c'), /"lag":0/)
    t.strictSame((await inventory()).split('\n').sort(), before.split('\n').sort())
  })
})
