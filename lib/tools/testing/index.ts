/**
 * Entry point of `samsa/testing`: Kafka clusters for test suites, with real nodes that run in the test process. The
 * package's type declarations are generated from this file alone, so it must not export types from other files.
 */
import { keepProcessAlive } from '../../common/system-deps.ts'
import { Failure, usageFailure } from '../common/failure.ts'
import { messageOf } from '../../common/errors.ts'
import { rackNames } from '../local-cluster/racks.ts'
import { kafkaTimingConfigs } from '../local-cluster/kafka-timing.ts'
import { SavedNodes, TestNodes } from './nodes.ts'
import { warnOfUnknownOptions } from './unknown-options.ts'

/** Settings of a topic, as in a topics file. Omitted settings use the cluster's defaults. */
export interface TopicOptions {
  readonly partitions?: number
  /** The replication factor, which cannot exceed the number of nodes. */
  readonly replicas?: number
  /** Kafka's topic configs, such as `{ 'cleanup.policy': 'compact' }`. */
  readonly config?: Readonly<Record<string, string | number | boolean>>
  /** The path of an Avro, Protobuf or JSON Schema file to register for the topic's values. */
  readonly schema?: string
  /** The path of a schema file to register for the topic's keys. */
  readonly keySchema?: string
}

/** Options of a test cluster. */
export interface ClusterOptions {
  /** A snapshot from `save()`. The cluster starts with that data and the same number of nodes. */
  readonly from?: SavedCluster
  /** Number of nodes. With 3, records survive the loss of any one node. Defaults to 1. */
  readonly nodes?: number
  /** Racks over which the nodes are spread in turn, or their number. By default, there is one node for each rack. */
  readonly racks?: readonly string[] | number
  /** Port of the first node; the other nodes use the following ports. By default, free ports are chosen. */
  readonly port?: number
  /** The name by which containers reach this machine, such as `host.docker.internal`. See `Cluster.advertised`. */
  readonly advertise?: string
  /** An address of this machine to listen on in addition to loopback, such as Docker's bridge address on Linux. */
  readonly host?: string
  /** Topics to create, keyed by name, or the path of a topics file. Other topics are created on first use. */
  readonly topics?: string | Readonly<Record<string, TopicOptions>>
  /** Makes failovers take as long as in Kafka, like `samsa up --kafka-timing`. */
  readonly kafkaTiming?: boolean
  /** Kafka's broker configs, such as `{ 'num.partitions': 6 }`. */
  readonly set?: Readonly<Record<string, string | number | boolean>>
}

/** A snapshot of a cluster's topics, records, groups and settings. It can be used only in this process. */
export interface SavedCluster {
  readonly nodes: number
}

/** A fault to inject into nodes. `start`, `resume` and `heal` undo the other actions. */
export type Deed =
  | 'kill'
  | 'pause'
  | 'resume'
  | 'stop'
  | 'start'
  | 'isolate'
  | 'split'
  | 'link'
  | 'slow'
  | 'disk-full'
  | 'disk-slow'
  | 'skew'
  | 'heal'

/** The parameters of a fault, which correspond to the flags of `samsa chaos`. A fault warns if it lacks an option. */
export interface DeedOptions {
  /** Delay of each message or write, such as `200ms`. */
  readonly delay?: string
  /** Fraction of messages to drop, such as `5%`. */
  readonly loss?: string
  /** The clock offset for `skew`, such as `+30s`. `0` restores the clock. */
  readonly by?: string
  /** Limits `isolate` or `slow` to incoming messages. */
  readonly in?: boolean
  /** Limits `isolate` or `slow` to outgoing messages. */
  readonly out?: boolean
  /** Limits `link` to the messages from the first node to the second. */
  readonly oneWay?: boolean
  /** Makes `link` close and refuse connections, as a firewall does, instead of dropping the messages. */
  readonly reject?: boolean
  /** Waits this long, such as `5s`, and then starts, resumes or heals the same nodes. */
  readonly for?: string
}

/** The parameters of a client fault, and the requests that it selects. By default, it selects all requests. */
export interface ClientFaultOptions {
  /** A node id, `controller`, `leader:TOPIC/PARTITION`, `random`, or `all` (the default). */
  readonly node?: string
  /** The latency that `slow` adds to each response, such as `200ms`. */
  readonly delay?: string
  /** The amount by which the latency of `slow` varies in either direction. */
  readonly jitter?: string
  /** The bytes per second that `slow` allows each connection, such as `100kB`. */
  readonly bandwidth?: string
  /** Kafka's name for the error that `error` returns. It requires `api`. */
  readonly error?: string
  readonly clientId?: string
  /** Kafka's names for APIs, separated by commas, such as `Produce,Fetch`. */
  readonly api?: string
  readonly topic?: string
  readonly group?: string
  /** The fraction of the selected requests that is affected, such as `10%`. */
  readonly share?: string
  /** The time after which the fault ends, such as `30s`. By default, it lasts until `chaos('heal')`. */
  readonly for?: string
  /** The random seed for `share` and `jitter`. Defaults to 1. */
  readonly seed?: number
}

/** An error to inject into requests. */
export interface RequestError {
  /** Kafka's name for the API, such as `Produce`, `Fetch` or `JoinGroup`. */
  readonly api: string
  /** Limits the error to requests for this topic. By default, it applies to all requests. */
  readonly topic?: string
  /** Kafka's name for the error, such as `NOT_LEADER_OR_FOLLOWER`. */
  readonly error: string
  /** Number of requests that fail. Defaults to 1. */
  readonly times?: number
}

/** A kind of request of an application. */
export type RequestStep =
  | 'fetch'
  | 'produce'
  | 'offset-commit'
  | 'acknowledge'
  | 'init-txn'
  | 'add-partitions'
  | 'add-offsets'
  | 'txn-offset-commit'
  | 'end-txn'
  | 'join'
  | 'sync'

/** A fault just before a request takes effect, or after it has taken effect but before the response is sent. */
export type CrashPoint = `${'before' | 'after'}-${RequestStep}:${'kill' | 'drop' | 'error' | 'rebalance'}`

/** The requests that a trigger applies to, and the parameters of its action. */
export interface TriggerOptions {
  /** Limits the trigger to requests for this topic. */
  readonly topic?: string
  /** Limits the trigger to requests of this group. It is also the group that `rebalance` affects. */
  readonly group?: string
  /** Limits the trigger to requests with this client id. */
  readonly clientId?: string
  /** Number of requests. Defaults to 1. */
  readonly times?: number
  /** Kafka's name for the error that `error` returns. Defaults to a retriable error. */
  readonly error?: string
  /** The child process that `kill` kills, or a function that ends the worker. The request is then dropped. */
  readonly kill?: Worker
}

/** An armed fault. */
export interface Trigger {
  /** Resolves with the number of affected requests, once the trigger is used up or cancelled. */
  readonly done: Promise<number>
  /** Disarms the trigger. Stopping or resetting the cluster also disarms it. */
  cancel(): Promise<void>
}

/** Options for `advance`. */
export interface AdvanceOptions {
  /** The `clientId` of consumers to treat as hung, as if they had sent no heartbeats during the skipped time. */
  readonly silent?: string
}

/** The input and expected output of a worker under test. */
export interface VerifyOptions {
  /** The topics that the worker consumes. */
  readonly in: string | readonly string[]
  /** The topics that the worker produces to. */
  readonly out: string | readonly string[]
  /**
   * Where an input record has its id: a JSON field, `key` or `header:NAME`. Defaults to `id`. The id is found anywhere
   * in an output record, unless both places are given: `id=order.id`.
   */
  readonly match?: string
  /** The delivery guarantee to check. Defaults to `exactly-once`. */
  readonly expect?: 'exactly-once' | 'at-least-once' | 'at-most-once'
  /** How long to inject faults, in seconds. Defaults to 10. */
  readonly seconds?: number
  /** Input records per second. Defaults to 50. */
  readonly rate?: number
  /** The random seed. The same seed produces the same faults. */
  readonly seed?: number
  /** The kinds of faults to inject, as for `samsa chaos app --faults`. */
  readonly faults?: readonly string[]
  /** Up to 200 templates for the input records. A string is sent as it is, except that each record gets a unique id. */
  readonly sample?: readonly (object | string)[]
  /** The field of the sample to use as the record key. */
  readonly keyField?: string
  /** Records to write to other topics before the worker starts, as `{ topic: { key: value } }`. */
  readonly lookup?: Readonly<Record<string, Readonly<Record<string, object | string>>>>
  /** Resets the worker's own data between the runs without and with faults. */
  readonly reset?: () => unknown
  /** Requires the output of each key to be in order, even if the run without faults does not preserve that order. */
  readonly ordered?: boolean
  /** Crash points to leave out, such as `before-produce:reject`. */
  readonly skip?: readonly string[]
}

/** The load of `check`. The options correspond to the flags of `samsa chaos run`. */
export interface CheckOptions {
  readonly workload?: 'records' | 'transactions' | 'groups' | 'admin' | 'engine'
  readonly acks?: 1 | 'all'
  /** Records per second. Defaults to 200. */
  readonly rate?: number
  /** Defaults to 3. */
  readonly partitions?: number
  /** Defaults to 3, or to the number of nodes if there are fewer. */
  readonly replicas?: number
  /** Configs of the topic, such as `{ 'min.insync.replicas': 1 }`. */
  readonly config?: Readonly<Record<string, string | number | boolean>>
  /** Passes even if no fault has an effect, for a deliberate baseline. */
  readonly allowNoEffect?: boolean
}

/** The scope of a check that has passed. */
export interface CheckResult {
  /** The number of acknowledged records. */
  readonly records: number
  /** The descriptions of the observed faults. */
  readonly faults: readonly string[]
  /** A sentence with the effects of the faults, such as leader changes and elections. */
  readonly effects: string
  /** The tested acks and replication settings. */
  readonly tested: string
  /** The gaps of the check, such as topics with weaker settings. */
  readonly warnings: readonly string[]
}

/** A child process, as returned by `spawn` or `fork`. */
export interface WorkerProcess {
  readonly exitCode: number | null
  readonly signalCode: string | null
  kill(signal?: 'SIGTERM' | 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): boolean
  once(event: 'exit', listener: (code: number | null) => void): unknown
}

/** A running worker: either a child process, or a function that stops an in-process worker. */
export type Worker = WorkerProcess | (() => unknown)

/** Starts the worker. It is called again for each restart. */
export type StartWorker = () => Worker | undefined | void | Promise<Worker | undefined | void>

/** A running cluster. Its data is in memory. */
export interface Cluster extends AsyncDisposable {
  /** The comma-separated addresses of all nodes, such as `127.0.0.1:21001`. */
  readonly bootstrap: string
  /** The addresses of all nodes as an array, which most Node.js clients expect. */
  readonly brokers: string[]
  /** The URL of the schema registry on the first node, such as `http://127.0.0.1:21004`. */
  readonly schemaRegistryUrl: string
  /** The URLs of the schema registry on all nodes, for clients that can fail over. */
  readonly schemaRegistryUrls: string[]
  /** The addresses for containers, if the option `advertise` is set. */
  readonly advertised?: { readonly bootstrap: string; readonly schemaRegistryUrl: string } | undefined
  /**
   * Restores the cluster to its initial state, with the same addresses. Later records, groups and topics are deleted.
   */
  reset(): Promise<void>
  /**
   * Injects a fault, like `samsa chaos`. `target` is a node id, `controller`, `leader:TOPIC/PARTITION`,
   * `coordinator:GROUP`, `random`, or `all` (the default). For `split`, it lists the sides of the network partition,
   * such as `1,2/3`. For `link`, it names both ends, such as `1,2`.
   */
  chaos(action: Deed, target?: string, options?: DeedOptions): Promise<void>
  /** Injects a fault between the brokers and their clients, like `samsa chaos clients`. */
  clientFault(fault: 'slow' | 'silence' | 'refuse' | 'error', options?: ClientFaultOptions): Promise<void>
  /** Makes the next matching requests fail. Each request fails as a whole, and is not executed. */
  fail(error: RequestError): void
  /** Arms a fault for the next matching request, like `samsa chaos at`, and resolves when it is armed. */
  at(point: CrashPoint, options?: TriggerOptions): Promise<Trigger>
  /**
   * Ages the stored state by a duration such as `7d` or `45s`. Expired records are deleted, and disconnected group
   * members time out. Connected clients are unaffected, and the clocks that they see do not change.
   */
  advance(time: string, options?: AdvanceOptions): Promise<void>
  /**
   * Sends records to a worker while restarting it and injecting faults into the nodes. If any output is lost or
   * duplicated, throws an error that includes the timeline of an affected record.
   */
  verify(options: VerifyOptions, start: StartWorker): Promise<void>
  /**
   * Writes and reads a new topic while `scenario` injects faults, like `samsa chaos run -- COMMAND`. Then undoes all
   * faults. Throws an error whose `result` is `failed` after an anomaly, a crash or an error of the scenario, and
   * `inconclusive` if no fault had an effect.
   */
  check(scenario: (topic: string) => unknown, options?: CheckOptions): Promise<CheckResult>
  /** Takes a snapshot for `createCluster({ from })`. The cluster keeps running. */
  save(): Promise<SavedCluster>
  /** Stops the cluster. */
  stop(): Promise<void>
}

function parseRacks(racks: readonly string[] | number): readonly string[] {
  try {
    return rackNames(String(racks))
  } catch (error) {
    throw usageFailure(`racks is ${JSON.stringify(racks)}, which is not valid.`, messageOf(error))
  }
}

/** Starts an in-process cluster on free local ports, and resolves when it is ready. */
export async function createCluster(options: ClusterOptions = {}): Promise<Cluster> {
  return explained(async () => {
    const racks = options.racks === undefined ? undefined : parseRacks(options.racks)
    const { from, nodes: count = from?.nodes ?? racks?.length ?? 1, port = 0, advertise, host, ...rest } = options
    const { topics, set: own, kafkaTiming, racks: _, ...others } = rest
    const set = { ...(kafkaTiming === true && kafkaTimingConfigs), ...own }
    const [unknown] = Object.keys(others)
    if (unknown !== undefined)
      throw usageFailure(
        `createCluster has no option "${unknown}".`,
        'Its options are from, nodes, racks, port, advertise, host, kafkaTiming, topics and set.',
      )
    rejectMockedTimers()
    const create = topics === undefined ? undefined : await (await import('./topics.ts')).prepareTopics(topics, count)
    if (from !== undefined && !(from instanceof SavedNodes && from.nodes === count))
      throw usageFailure("from must be a snapshot from a cluster's save(), with the same number of nodes.")
    const nodes = await TestNodes.create(count, set, from, { port, advertise, host, racks })
    const finish = async (): Promise<void> => {
      try {
        await create?.(nodes)
        await nodes.synchronize()
      } catch (error) {
        await nodes.close()
        throw error
      }
    }
    await finish()
    const triggers = new Set<Trigger>()
    const cancelTriggers = () => Promise.all([...triggers].map((trigger) => trigger.cancel()))
    const stop = (): Promise<void> => explained(() => cancelTriggers().then(() => nodes.close()))
    return {
      bootstrap: nodes.addresses.join(),
      brokers: [...nodes.addresses],
      schemaRegistryUrl: nodes.registryUrls[0] ?? '',
      schemaRegistryUrls: [...nodes.registryUrls],
      advertised: nodes.advertised,
      reset: () =>
        explained(() =>
          cancelTriggers()
            .then(() => nodes.reset())
            .then(finish),
        ),
      at: (point, triggerOptions = {}) =>
        explained(async () => (await import('./triggers.ts')).addTrigger(nodes, triggers, point, triggerOptions)),
      chaos: (action, target = 'all', actionOptions = {}) =>
        explained(async () => (await import('./chaos.ts')).act(nodes, action, target, actionOptions)),
      clientFault: (fault, faultOptions = {}) =>
        explained(async () => (await import('./chaos.ts')).faultClients(nodes, fault, faultOptions)),
      fail: ({ api, topic, error, times = 1, ...others }) => {
        warnOfUnknownOptions('fail()', others, ['api', 'topic', 'error', 'times'])
        try {
          nodes.errors.add(api, topic, error, times)
        } catch (failure) {
          throw withAdvice(failure)
        }
      },
      advance: (time, advanceOptions = {}) =>
        explained(async () => {
          warnOfUnknownOptions('advance()', advanceOptions, ['silent'])
          await nodes.advance(await parseDuration(time), advanceOptions.silent)
        }),
      verify: (verifyOptions, start) =>
        explained(async () => (await import('./verify.ts')).verify(nodes, verifyOptions, start)),
      check: (scenario, load = {}) => explained(async () => (await import('./check.ts')).check(nodes, scenario, load)),
      save: () => explained(() => nodes.save()),
      stop,
      [Symbol.asyncDispose]: stop,
    }
  })
}

/** Throws Failure if node:test mocked the timers before this module was loaded, because nodes need real timers. */
function rejectMockedTimers(): void {
  if (![setTimeout, setInterval, setImmediate].some(({ name }) => name.startsWith('bound #create'))) return
  throw usageFailure(
    'the timers were already mocked when samsa/testing was loaded, so its nodes could not run.',
    'Import samsa/testing before you call mock.timers.enable().',
  )
}

/** Parses a duration into milliseconds. Throws Failure if it is invalid. */
async function parseDuration(time: string): Promise<number> {
  const { durationMs } = await import('../common/values.ts')
  try {
    return durationMs(time)
  } catch {
    throw usageFailure(`"${time}" is not a valid duration.`, 'Use a number and a unit, as in 45s, 10m, 2h or 7d.')
  }
}

/** Runs a call of the public API. The process stays alive meanwhile, even if no node is running. */
async function explained<T>(work: () => Promise<T>): Promise<T> {
  const allowExit = keepProcessAlive()
  try {
    return await work()
  } catch (error) {
    throw withAdvice(error)
  } finally {
    allowExit()
  }
}

/** Appends a failure's advice to its message, because test runners print only the message. */
function withAdvice(error: unknown): unknown {
  if (!(error instanceof Failure)) return error
  return new Error([error.message, error.advice ?? []].flat().join('\n'), { cause: error })
}
