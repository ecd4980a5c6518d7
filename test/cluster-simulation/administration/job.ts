/**
 * Overlapping changes of topics, configs, ACLs and users, whose history must be linearizable. They come from Samsa's
 * admin client, from plain Kafka clients that time out and retry elsewhere, and from a user whose password changes.
 */
import type { Cluster } from '../../../lib/client/cluster.ts'
import type { Connection } from '../../../lib/client/connection.ts'
import { loginOf } from '../../../lib/client/sasl.ts'
import { errorName } from '../../../lib/common/errors.ts'
import { type NodeId, zeroUuid } from '../../../lib/common/ids.ts'
import { delay } from '../../../lib/io/delay.ts'
import * as api from '../../../lib/protocol/schemas/index.ts'
import { answerTimeoutMs, chaosClient } from '../../../lib/tools/chaos/clients.ts'
import { checkAdministration } from '../../../lib/tools/chaos/core/admin/linearizability.ts'
import { describeOperation } from '../../../lib/tools/chaos/core/admin/operations.ts'
import { saslPort } from '../cluster.ts'
import { createTopic, type Job, type JobDeps } from '../jobs/job.ts'
import { SentRequests } from '../jobs/sent-requests.ts'
import { simulatedPace } from '../pace.ts'
import { durationMs } from '../plan.ts'
import { currentWorld } from '../world/world.ts'
import { AdminHistory } from './history.ts'
import { sessionMs } from './plan.ts'
import { config, configuredTopic, mechanism, permission, present, type Resource, topic, user } from './resources.ts'

const [recreated, retention] = [topic('recreated'), config('retention.ms')]
const [account, grant] = [user('bob'), permission('bob')]
const resources = [recreated, retention, account, grant]

const changeApis = [
  ...[api.createTopics, api.deleteTopics, api.incrementalAlterConfigs],
  ...[api.createAcls, api.deleteAcls, api.alterUserScramCredentials],
]

interface Context extends JobDeps {
  readonly history: AdminHistory
  readonly nextSerial: () => number
}

/** Creates a client, and returns the function that makes its next call. */
type Caller = (context: Context) => () => Promise<void>

/** Connects in the background, so that a later request can go to a broker that no longer responds. */
function connectToAll(client: Cluster, { brokerIds }: Context): void {
  for (const id of brokerIds) client.broker(id).catch(() => undefined)
}

/** Picks one of the brokers that meet a condition, or any broker if there is none. */
function pickBroker({ brokerIds, choice }: Context, isPreferred: (id: NodeId) => boolean): NodeId {
  return choice.pick(brokerIds.some(isPreferred) ? brokerIds.filter(isPreferred) : brokerIds)
}

const adminClient =
  (own: readonly Resource[]): Caller =>
  (context) => {
    const { choice, history, trace } = context
    const sent = new SentRequests()
    const admin = context.newClient(sent.connect, { requestTimeoutMs: choice.pick([3000, 6000]) })
    return async () => {
      connectToAll(admin, context)
      const resource = choice.pick(own)
      const [end, mayBeStale] = [history.begin(resource), history.watchStaleness()]
      if (resource.read !== undefined && choice.below(4) === 0) {
        const value = await resource.read(admin)
        return mayBeStale() ? undefined : end({ action: 'read', value })
      }
      const { run, requests = 1, ...change } = choice.pick(resource.changes(context.nextSerial()))
      const [outcome, { length }] = await sent.during(changeApis, () =>
        run(admin).then(
          (isAccepted) => (isAccepted === false ? 'rejected' : 'ok'),
          (error) => (trace(`administration: ${String(error)}`), 'unknown'),
        ),
      )
      const attempts = Math.max(1, length - requests + 1)
      // A deletion looks up the topic id first, and that read may be stale.
      const mayHaveMissed = resource === recreated && change.action === 'delete' && (outcome !== 'ok' || attempts > 1)
      end({ ...change, outcome: mayHaveMissed && mayBeStale() ? 'unknown' : outcome, attempts })
    }
  }

async function setConfig(connection: Connection, name: string, value: string): Promise<string> {
  const changed = { resourceType: 2, resourceName: configuredTopic, configs: [{ name, value, configOperation: 0 }] }
  const { responses } = await connection.request(api.incrementalAlterConfigs, {
    resources: [changed],
    validateOnly: false,
  })
  return errorName(responses[0].errorCode)
}

async function deleteByName(connection: Connection): Promise<string> {
  const topics = [{ name: recreated.name, topicId: zeroUuid }]
  const { responses } = await connection.request(api.deleteTopics, { topics, topicNames: [], timeoutMs: 30_000 })
  return errorName(responses[0].errorCode)
}

/** A client that disconnects after a timeout, and retries once on another broker. Each attempt is an operation. */
const plainClient: Caller = (context) => {
  const { choice, clock, history, nodes } = context
  const client = context.newClient()
  const attempt = async (id: NodeId, value: string | null): Promise<boolean> => {
    const connection = await client.broker(id)
    const { process, machine } = nodes[id - 1]
    const [end, sentAt] = [history.begin(value === null ? recreated : retention), clock.monotonic()]
    const pause = process.isPaused ? process.pauses : undefined
    const error = await (
      value === null ? deleteByName(connection) : setConfig(connection, retention.name, value)
    ).catch(String)
    let outcome = { NONE: 'ok', UNKNOWN_TOPIC_OR_PARTITION: value === null ? 'rejected' : undefined }[error]
    if (outcome === undefined && pause !== undefined) {
      // The change must be dropped if the broker resumes without a lease, and with the disconnect in its socket.
      await delay(clock, sentAt + 1.3 * Math.max(sessionMs, answerTimeoutMs) - clock.monotonic())
      const { network, events } = currentWorld()
      const hasArrived = !network.wasDisturbed(events.current.machine, machine, sentAt - 1000)
      if (hasArrived && process.isPaused && process.pauses === pause) outcome = 'dropped'
    }
    end({ action: value === null ? 'delete' : 'set', value, outcome: outcome ?? 'unknown' })
    return outcome === 'ok' || outcome === 'rejected'
  }
  return async () => {
    connectToAll(client, context)
    const first = pickBroker(context, (id) => nodes[id - 1].process.isPaused)
    const value = choice.pick([null, String(1_000_000 + context.nextSerial())])
    if (!(await attempt(first, value)))
      await attempt(
        pickBroker(context, (id) => id !== first),
        value,
      )
  }
}

/** A user who authenticates with the password that a broker knows, however stale that broker is, and makes a change. */
const returningUser: Caller = (context) => {
  const { choice, clock, history, brokerIds, imageOf } = context
  const { deps } = context.newClient()
  return async () => {
    const id = pickBroker(context, (one) =>
      brokerIds.some((other) => imageOf(other)?.endOffset > imageOf(one)?.endOffset),
    )
    const password = imageOf(id) && account.valueIn(imageOf(id))
    if (!password) return
    const login = loginOf({ mechanism, username: account.name, password }, deps.random)
    const client = chaosClient([{ host: '127.0.0.1', port: saslPort(id) }], { ...deps, login }, simulatedPace.client)
    try {
      const endLogin = history.begin(account)
      const connection = await client.anyBroker()
      await delay(clock, choice.pick([0, 0, 2000]))
      const endChange = history.begin(grant)
      if ((await setConfig(connection, 'retention.bytes', String(1_000_000 + context.nextSerial()))) !== 'NONE') return
      endLogin({ action: 'use', value: password })
      endChange({ action: 'use', value: present })
    } finally {
      client.close()
    }
  }
}

const callers = [
  ...[resources, resources, [retention], [account]].map(adminClient),
  plainClient,
  plainClient,
  returningUser,
]

export const administration: Job = async (deps) => {
  const { clock, choice, fail, trace } = deps
  await createTopic(deps.newClient(), configuredTopic, {})
  let serial = 0
  const history = new AdminHistory(deps)
  const context = { ...deps, history, nextSerial: () => ++serial }
  const runs = callers.map(async (caller) => {
    const call = caller(context)
    while (clock.monotonic() < durationMs) {
      history.observe(resources)
      await call().catch((error: unknown) => trace(`administration: ${String(error)}`))
      // The clients wake at the same times, so that their calls also overlap in a healthy cluster.
      await delay(clock, 1000 * (1 + choice.below(3)) - (clock.monotonic() % 1000) + choice.below(10))
    }
  })
  return async () => {
    await Promise.all(runs)
    history.observe(resources)
    for (const { kind, operation } of checkAdministration(history.operations))
      fail(`${kind}: ${describeOperation(operation)}`)
  }
}
