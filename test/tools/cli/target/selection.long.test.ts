/** Tests with real commands which cluster is used, and what profiles and closed output do. */
import assert from 'node:assert/strict'
import { chmod, mkdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { assertMatch, containing } from '../../../support/assertions.ts'
import { runChild, startChild } from '../../../support/children.ts'
import { checkCases } from '../../../support/combinations.ts'
import { program, samsa } from '../../../support/node-process.ts'
import { twoClusters } from './two-clusters.ts'

const { cwd, dir, env, run, output, local, remote } = await twoClusters(t)
await writeFile(join(cwd, 'remote.properties'), `bootstrap.servers=${remote.bootstrap}\n`)
await output('profile create far --command-config remote.properties')
await output('profile use far')

t.test('selects the first cluster in the documented order, and refuses to delete if another is named', (t) => {
  const [config, profile] = ['--command-config remote.properties', { SAMSA_PROFILE: 'far' }]
  const [far, near] = [{ SAMSA_BOOTSTRAP: remote.bootstrap }, { SAMSA_DIR: dir }]
  const cases = {
    'the current profile': { uses: 'remote' },
    'the nearest cluster before the current profile': { folder: 'project', uses: 'local' },
    'SAMSA_PROFILE before the nearest cluster': { folder: 'project', more: profile, uses: 'remote' },
    'SAMSA_DIR before the current profile': { more: near, uses: 'local' },
    'SAMSA_DIR before SAMSA_PROFILE': { more: { ...near, ...profile }, uses: 'local', code: 2 },
    '--dir before SAMSA_PROFILE': { flags: `--dir ${dir}`, more: profile, uses: 'local' },
    'SAMSA_BOOTSTRAP before SAMSA_DIR': { more: { ...near, ...far }, uses: 'remote' },
    'SAMSA_BOOTSTRAP before --dir': { flags: `--dir ${dir}`, more: far, uses: 'remote', code: 2 },
    'another listener of the cluster in --dir': {
      flags: `--dir ${dir} -b ${local.advertised.bootstrap}`,
      uses: 'local',
    },
    '--profile before all variables': {
      flags: '--profile far',
      more: { ...near, SAMSA_BOOTSTRAP: local.bootstrap },
      uses: 'remote',
    },
    '--profile before --dir': { flags: `--profile far --dir ${dir}`, uses: 'remote', code: 2 },
    '--bootstrap before --dir': { flags: `-b ${remote.bootstrap} --dir ${dir}`, uses: 'remote', code: 2 },
    '--bootstrap overrides a file and variables': {
      flags: `-b ${local.bootstrap} ${config}`,
      more: { ...far, ...profile },
      uses: 'local',
    },
    'a file names another cluster': { flags: config, more: near, uses: 'local', code: 2 },
    'a file names another address': {
      flags: config,
      more: { SAMSA_BOOTSTRAP: local.bootstrap },
      uses: 'local',
      code: 2,
    },
    'a file names the same cluster': { flags: config, more: far, uses: 'remote' },
    "a profile ignores another cluster's credentials": {
      more: { ...profile, SAMSA_COMMAND_CONFIG: 'missing' },
      uses: 'remote',
    },
  }
  return checkCases(t, cases, async ({ flags = '--verbose', more, folder, uses, code = 0 }) => {
    assert.equal((await run(`topic list --quiet ${flags}`, more, folder)).stdout, `${uses}\n`)
    assert.equal((await run(`topic delete none --if-exists ${flags}`, more, folder)).code, code)
  })
})

t.test('the question before a deletion names the cluster', async (t) => {
  const stderr = containing(`It applies to the cluster at ${remote.bootstrap} (from profile "far").`)
  assertMatch(t, await run('topic delete rem*'), { code: 2, stderr })
})

t.test('a client config may be a pipe, which can be read only once', async (t) => {
  const script = '"$0" "$1" topic list --command-config <(echo security.protocol=X)'
  const options = { env: { ...process.env, ...env, SAMSA_DIR: dir } }
  assertMatch(t, await runChild('bash', ['-c', script, process.execPath, program], options), {
    code: 2,
    stderr: /"X" is not a valid/,
  })
})

t.test('commands within exec use the temporary cluster, whatever profile is selected', async (t) => {
  const inner = `${process.execPath} ${program} topic delete remote --if-exists`
  // A reused command process would not capture the output of a child.
  const options = { cwd, env: { ...env, SAMSA_PROFILE: 'far' } }
  assertMatch(t, await samsa(`exec -- ${inner}`.split(' '), options), {
    code: 0,
    stdout: 'Topic "remote" does not exist.\n',
  })
})

t.test('a profile selects its schema registry', async (t) => {
  await output(`profile create split -b ${local.bootstrap} --registry ${remote.schemaRegistryUrl}`)
  await writeFile(join(cwd, 'a.avsc'), '"string"')
  await writeFile(join(cwd, 'a.yaml'), 'topics: { local: { schema: a.avsc } }')
  await output('topic apply a.yaml --profile split')
  await output('schema register other a.avsc --profile split')
  t.strictSame(await (await fetch(`${remote.schemaRegistryUrl}/subjects`)).json(), ['local-value', 'other'])
})

t.test('with closed output, a change is completed, and a consumer commits nothing', async (t) => {
  const closed = async (line: string, input = '') => {
    const child = await startChild(process.execPath, [program, ...line.split(' '), '-b', remote.bootstrap])
    for (const stream of [child.process.stdout, child.process.stderr]) stream.destroy()
    child.process.stdin.end(input)
    return (await child.ended).code
  }
  t.equal(await closed('topic apply - --dry-run', 'topics: { piped: {} }'), 6)
  t.equal(await closed('topic apply -', 'topics: { piped: {} }'), 0)
  t.equal(await closed('produce piped', 'a\n'), 0)
  t.equal(await closed('topic delete missing'), 5)
  const consume = 'consume piped --group g --group-protocol classic --instance one --exit-at-end'
  t.equal(await closed(consume), 1)
  t.equal(await output(consume), 'a\n')
})

t.test('after a local cluster is removed, its folder does not delete in the current profile', async (t) => {
  await mkdir(join(cwd, 'wiped', 'scripts'), { recursive: true })
  const up = await run('up --nodes 1 --port 0 --timeout 120', { SAMSA_PROFILE: 'far' }, 'wiped')
  t.equal((await run('down --wipe --grace 1', {}, 'wiped')).code, 0)
  assertMatch(t, up, { code: 0, stderr: /commands will use profile "far" instead of this cluster/ })
  for (const [line, folder, code] of [
    ['topic delete remote --if-exists', 'wiped', 2],
    ['topic empty remote', 'wiped/scripts', 2],
    ['topic describe remote', 'wiped', 0],
    ['topic empty remote --profile far', 'wiped', 0],
    ['topic empty remote', '.', 0],
    ['profile use far', 'wiped', 0],
    ['topic empty remote', 'wiped', 2],
    ['profile use far --forget-local', 'wiped/scripts', 0],
    ['topic empty remote', 'wiped', 0],
  ] as const)
    t.equal((await run(line, {}, folder)).code, code, `${line} in ${folder}`)
})

t.test('a replaced profile stays read-only, and names the settings that it drops', async (t) => {
  await writeFile(
    join(cwd, 'app'),
    'bootstrap.servers=127.0.0.1:1\nschema.registry.url=http://127.0.0.1:1\nacks=1\nssl.provider=x',
  )
  const create = (flag: string) => run(`profile create kept --command-config app --replace --json ${flag}`)
  assertMatch(t, await create('--read-only'), {
    stdout: /"registry":"http:/,
    stderr: /not saved: acks, ssl.provider\./,
  })
  assertMatch(t, await create('--verbose'), { stdout: /"readOnly":true/, stderr: /stays read-only/ })
  assertMatch(t, await create('--read-write'), { stdout: /"readOnly":false/ })
  await output('profile delete kept')
})

t.test('profiles are private, are listed without secrets, and survive bad input', async (t) => {
  const path = env.SAMSA_PROFILES_FILE
  const login = 'security.protocol=sasl_ssl\nsasl.mechanisms=PLAIN\nsasl.username=u\n'
  await writeFile(join(cwd, 'incomplete'), login)
  await writeFile(join(cwd, 'login'), `${login}sasl.password=secret\n`)
  await Promise.all([
    output('profile create p -b h:1 --command-config login --registry https://u:secret@h --read-only'),
    output('profile delete far'),
    output('profile delete split'),
  ])
  t.equal((await stat(path)).mode & 0o777, 0o600)
  const codes = {
    'profile create p -b h:2': 6,
    'profile create q': 2,
    'profile create a/b -b h:1': 2,
    'profile create p --replace -b h:0': 2,
    'profile create p --replace -b h:2 --command-config incomplete': 2,
    'profile use': 2,
    'profile use q': 5,
    'profile delete q': 5,
    'topic list --profile q': 5,
    [`topic list --profile p -b ${remote.bootstrap}`]: 2,
  }
  for (const [line, code] of Object.entries(codes)) t.equal((await run(line)).code, code, line)
  t.strictSame(JSON.parse(await output('profile list --json')), {
    current: null,
    profiles: [{ name: 'p', bootstrap: 'h:1', protocol: 'SASL_SSL', registry: 'https://h', readOnly: true }],
  })
  await writeFile(path, '{"secret')
  const stderr = `samsa: ${path} is not a valid profiles file.\n  It has invalid JSON in line 1.\n  Correct it, or move it away and create the profiles again.\n`
  t.strictSame(await run('profile create q -b h:1 --verbose'), { code: 1, stdout: '', stderr })
  t.equal(await readFile(path, 'utf8'), '{"secret')
  t.strictSame(await run('topic list --quiet', {}, 'project'), { code: 0, stdout: 'local\n', stderr: '' })
  await chmod(path, 0o644)
  assertMatch(t, await run('profile list'), { code: 4, stderr: /chmod 600/ })
})
