/**
 * Runs the StatefulSet of docs/deploy/kubernetes.yaml in network namespaces, while a client writes with acks=all. The
 * test acts as Kubernetes does: it knows only the manifest's probes and hooks, and every new pod has a new IP address.
 */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { parseAllDocuments } from 'yaml'
import { until } from '../support/waiting.ts'
import { type Container, Deployment } from './containers.ts'
import { noNamespaces } from './network.ts'

const resources = parseAllDocuments(readFileSync('docs/deploy/kubernetes.yaml', 'utf8')).map((part) => part.toJS())
const statefulSet = resources.find(({ kind }) => kind === 'StatefulSet')
const [spec] = statefulSet.spec.template.spec.containers
const namespace = 'shop'
const podName = (ordinal: number): string => `${statefulSet.metadata.name}-${ordinal}`
const dnsName = (ordinal: number): string => `${podName(ordinal)}.${statefulSet.spec.serviceName}.${namespace}.svc`

/** Resolves field references and $(NAME) in the variables of a pod. */
function environmentOf(ordinal: number): Record<string, string> {
  const fields = { 'metadata.name': podName(ordinal), 'metadata.namespace': namespace }
  const environment = {}
  for (const { name, value, valueFrom } of spec.env)
    environment[name] =
      value?.replaceAll(/\$\((\w+)\)/g, (text, other) => environment[other] ?? text) ??
      fields[valueFrom.fieldRef.fieldPath]
  return environment
}

class Pods {
  readonly #deployment: Deployment
  readonly #running = new Map<number, Container>()

  constructor(deployment: Deployment) {
    this.#deployment = deployment
  }

  get(ordinal: number): Container {
    return this.#running.get(ordinal)
  }

  async create(ordinal: number, megabits?: number): Promise<void> {
    const volume = { name: `data-${ordinal}`, path: spec.volumeMounts[0].mountPath }
    const pod = { hostname: podName(ordinal), names: [dnsName(ordinal)], args: spec.args, volume, megabits }
    this.#running.set(ordinal, await this.#deployment.start({ ...pod, environment: environmentOf(ordinal) }))
    await this.awaitReady(ordinal)
  }

  async awaitReady(ordinal: number): Promise<void> {
    const isReady = async () => (await this.probe(ordinal, spec.readinessProbe)) === 200
    await this.#deployment.waitFor(this.get(ordinal), 'is ready', isReady)
  }

  probe(ordinal: number, { httpGet }): Promise<number> {
    const { containerPort } = spec.ports.find(({ name }) => name === httpGet.port)
    return this.#deployment.call('status', `http://${this.get(ordinal).host.ip}:${containerPort}${httpGet.path}`)
  }

  /** Returns the exit codes of the preStop hook and of the node. */
  async delete(ordinal: number): Promise<(number | null)[]> {
    const hook = await this.#deployment.exec(this.get(ordinal).host, spec.lifecycle.preStop.exec.command)
    return [hook.code, await this.#deployment.stop(this.get(ordinal))]
  }
}

/** Returns the bytes of the topic on each broker. */
async function bytesByBroker(deployment: Deployment): Promise<Map<number, number>> {
  const described = JSON.parse(await deployment.samsa('topic', 'describe', 'orders', '--sizes', '--json'))
  const bytes = new Map<number, number>()
  for (const { sizes } of described.topics[0].partitionList)
    for (const { node, bytes: size } of sizes) bytes.set(node, (bytes.get(node) ?? 0) + size)
  return bytes
}

t.test('the StatefulSet survives faults, an update and scaling', { skip: noNamespaces }, async (t) => {
  const deployment = await Deployment.create(t, [0, 1, 2].map((ordinal) => `${dnsName(ordinal)}:9092`).join())
  const { network } = deployment
  const pods = new Pods(deployment)
  const fencings = (id: number) => deployment.logged('broker fenced').filter(({ brokerId }) => brokerId === id).length
  const assertBalanced = async (brokers: number[]): Promise<void> => {
    const bytes = await bytesByBroker(deployment)
    t.strictSame([...bytes.keys()].sort(), brokers)
    t.ok(Math.max(...bytes.values()) <= 1.2 * Math.min(...bytes.values()), `balanced: ${[...bytes].join(' ')}`)
  }

  await Promise.all([0, 1, 2].map((ordinal) => pods.create(ordinal)))
  t.equal(await pods.probe(0, spec.livenessProbe), 200)
  await deployment.call('startWriting', 15)
  await deployment.awaitWrites()

  for (const ordinal of [2, 1, 0]) {
    t.strictSame(await pods.delete(ordinal), [0, 0], `pod ${ordinal} stops gracefully in a rolling update`)
    await pods.create(ordinal)
  }
  await deployment.awaitWrites()
  const voters = (await deployment.samsa('quorum', 'describe')).match(/samsa-\S+/g)
  t.strictSame(
    voters?.sort(),
    [0, 1, 2].map((ordinal) => `${dnsName(ordinal)}:9093`),
  )

  const beforeIsolation = fencings(1)
  await network.isolate(pods.get(1).host)
  await until('the isolated broker is fenced', () => fencings(1) > beforeIsolation)
  await until('the isolated node logs why it cannot connect', () =>
    deployment
      .logged('cannot connect to a peer', [pods.get(1)])
      .some(({ reason }) => /no response|EHOSTUNREACH/.test(reason)),
  )
  t.equal(await pods.probe(1, spec.livenessProbe), 0, 'the packets of the isolated pod are dropped')
  await network.reconnect(pods.get(1).host)
  await deployment.awaitWrites()
  for (const ordinal of [0, 1, 2]) await pods.awaitReady(ordinal)

  await pods.delete(2)
  await deployment.call('write', 8000)
  const beforeCatchUp = fencings(2)
  await pods.create(2, 10)
  t.equal(fencings(2), beforeCatchUp, 'a pod catches up over a thin link without being fenced')
  await network.removeLimit(pods.get(2).host)

  await Promise.all([3, 4].map((ordinal) => pods.create(ordinal)))
  await deployment.samsa('cluster', 'rebalance')
  await deployment.awaitWrites()
  await assertBalanced([0, 1, 2, 3, 4])

  await deployment.samsa('cluster', 'decommission', '3', '4')
  await Promise.all([3, 4].map((ordinal) => pods.delete(ordinal)))
  await deployment.samsa('cluster', 'decommission', '3', '4', '--wait')
  await deployment.awaitWrites()
  await assertBalanced([0, 1, 2])

  t.strictSame(await deployment.call('verify'), { errors: [], lost: 0, duplicated: 0 })
  t.comment(`${(await deployment.call('progress')).acknowledged} records were acknowledged`)
})
