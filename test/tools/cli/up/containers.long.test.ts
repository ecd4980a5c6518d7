/**
 * Tests `--advertise` with two network namespaces, a host and a container. Only the container can resolve the name. It
 * reaches the host through a forwarder to loopback, as with Docker Desktop, or directly, as with Docker on Linux.
 */
import { spawnSync } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import t, { type Test } from 'tap'
import { runChild, startChild, stdoutOf } from '../../../support/children.ts'
import { program, removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'

const [name, bridge] = ['host.docker.internal', '192.0.2.1']
const skip =
  spawnSync('unshare', ['-rnm', 'ip', 'link', 'add', 'type', 'veth']).status !== 0 && 'cannot create network namespaces'

const forwarder = `
const { connect, createServer } = require('net')
const forward = (port) => (client) => require('stream').pipeline(client, connect(port, '127.0.0.1'), client, () => {})
const listen = (port) => new Promise((done) => createServer(forward(port)).listen(port, '${bridge}', done))
Promise.all(process.argv.slice(2).map(Number).map(listen)).then(() => console.log('ready'))`

/** Returns functions that run shell scripts, with `samsa` and `$NODE`, in the two namespaces. */
async function namespaces(t: Test) {
  const cwd = await temporaryFolder()
  const env = { PATH: `${process.env['PATH']}:/usr/sbin`, TMPDIR: cwd, SAMSA_PROFILES_FILE: join(cwd, 'profiles') }
  const prelude = `cd "${cwd}"; NODE="${process.execPath}"; samsa() { "$NODE" "${program}" "$@" --timeout 120; }`
  const enter = (pid: number, script: string) => [
    '-t',
    String(pid),
    '-U',
    '-n',
    '-m',
    '--preserve-credentials',
    'sh',
    '-ec',
    `${prelude}; ${script}`,
  ]
  const children = []
  const keep = async (command: string, words: string[], ready = /ready/) => {
    const child = await startChild(command, words, { env })
    children.push(child)
    await until(`${command} is ready`, () => ready.test(child.stdout()) || child.ending(), 150_000)
    if (child.ending() !== undefined) throw new Error(child.stderr())
    return child
  }
  const hold = 'ip link set lo up; echo ready; exec cat'
  const host = await keep('unshare', ['-rnm', 'sh', '-ec', hold])
  const container = await keep('nsenter', enter(host.pid, `exec unshare -nm sh -ec '${hold}'`))
  const [onHost, inContainer] = [host, container].map(
    ({ pid }) =>
      async (script: string) =>
        stdoutOf(script, await runChild('nsenter', enter(pid, script), { env })),
  )
  t.teardown(async () => {
    await onHost(`"$NODE" "${program}" down --wipe --grace 1`)
    await Promise.all(children.map((child) => (child.process.stdin.end(), child.ended)))
    await removeFolder(cwd)
  })
  await writeFile(join(cwd, 'forwarder.cjs'), `${forwarder}\n${exitWithInput}`)
  await onHost(
    `ip link add v0 type veth peer name v1 netns ${container.pid}; ip addr add ${bridge}/24 dev v0; ip link set v0 up`,
  )
  await inContainer(
    `ip addr add 192.0.2.2/24 dev v1; ip link set v1 up; echo ${bridge} ${name} > hosts; mount --bind hosts /etc/hosts`,
  )
  const serve = (words: string, ready?: RegExp) => keep('nsenter', enter(host.pid, `exec "$NODE" ${words}`), ready)
  const forward = (addresses: object) =>
    serve(
      `forwarder.cjs ${Object.values(addresses)
        .join()
        .match(/(?<=:)\d+/g)
        .join(' ')}`,
    )
  return { onHost, inContainer, serve, forward }
}

const exitWithInput = 'process.stdin.resume().on("end", () => process.exit())'

/** A script that writes a record to each of three partitions with a schema from the registry, and reads them. */
const roundTrip = ({ bootstrap, schemaRegistryUrl }, flags = '') => `
  "$NODE" "${program}" profile create p -b ${bootstrap} --registry ${schemaRegistryUrl} ${flags} >&2
  export SAMSA_PROFILE=p; mkdir app; cd app; echo '"int"' > t.avsc
  samsa topic create t --partitions 3 --if-not-exists >&2
  for p in 0 1 2; do echo $p | samsa produce t --partition $p --schema t.avsc >&2; done
  samsa consume t --exit-at-end --decode | sort`
const records = '0\n1\n2\n'

t.test('through a forwarder, a container reaches three nodes that listen only on loopback', { skip }, async (t) => {
  const { onHost, inContainer, forward } = await namespaces(t)
  const { advertised } = JSON.parse(await onHost(`samsa up --port 8100 --advertise ${name} --json`))
  t.strictSame(advertised, {
    bootstrap: `${name}:8350,${name}:8351,${name}:8352`,
    schemaRegistryUrl: `http://${name}:8850`,
  })
  t.equal(await onHost('ss -Htln not src 127.0.0.1'), '')
  await forward(advertised)
  t.equal(await inContainer(roundTrip(advertised)), records)
  t.equal(await onHost('samsa consume t --exit-at-end --decode | sort'), records)
  const restart = async (flags: string) =>
    JSON.parse(await onHost(`samsa chaos kill all >&2; samsa up --json ${flags}`))
  t.strictSame((await restart('')).advertised, advertised)
  t.equal((await restart('--advertise none')).advertised, undefined)
})

t.test("over a bridge, a container reaches a secure cluster with librdkafka's settings", { skip }, async (t) => {
  const { onHost, inContainer } = await namespaces(t)
  const up = `samsa up --nodes 1 --port 8100 --secure --host ${bridge} --advertise ${name} --topics - --json`
  const { advertised } = JSON.parse(await onHost(`echo 'topics: { t: { partitions: 3 } }' | ${up}`))
  const settings = await onHost(
    `"$NODE" "${program}" user settings admin --for librdkafka | sed "s,$PWD/,," | tee client`,
  )
  const schemaRegistryUrl = advertised.schemaRegistryUrl.replace(
    'https://',
    `https://admin:${/password=(.*)/.exec(settings)[1]}@`,
  )
  const script = roundTrip({ ...advertised, schemaRegistryUrl }, '--command-config client')
  t.equal(await inContainer(`export NODE_EXTRA_CA_CERTS="$PWD/.samsa/security/ca.pem"; ${script}`), records)
})

const embedded = `require("${resolve('bin/runtime/testing.cjs')}").createCluster({ advertise: "${name}" })
  .then(({ advertised: a }) => console.log("BOOTSTRAP=%s REGISTRY_URL=%s", a.bootstrap, a.schemaRegistryUrl)); ${exitWithInput}`

for (const [title, words] of Object.entries({
  exec: `"${program}" exec --advertise ${name} --host ${bridge} -- sh -c 'env | grep ^SAMSA_ADVERTISED_ | sort; cat'`,
  fixture: `"${program}" fixture --advertise ${name}`,
  createCluster: `-e '${embedded}'`,
}))
  t.test(`a container reaches the cluster of ${title}`, { skip }, async (t) => {
    const { inContainer, serve, forward } = await namespaces(t)
    const variables = /BOOTSTRAP=(host\S+)\s+\w*REGISTRY_URL=(\S+)\n/
    const [, bootstrap, schemaRegistryUrl] = variables.exec((await serve(words, variables)).stdout())
    if (!words.includes('--host')) await forward({ bootstrap, schemaRegistryUrl })
    t.equal(await inContainer(roundTrip({ bootstrap, schemaRegistryUrl })), records)
  })
