/** The options, dependencies, errors and progress of a run against an application. */
import type { SchemaJson } from '../../../client/schemas/registry-client.ts'
import type { Address } from '../../../common/address.ts'
import type { Millis, NodeId } from '../../../common/ids.ts'
import type { Expectation } from '../core/application/events.ts'
import type { SampleRecord, Workload } from '../core/application/sample.ts'
import type { ApplicationProcesses, ChaosDeps, Dependency } from '../deps.ts'
import type { FaultPlan } from './fault-phase.ts'
import type { Replay } from './replay.ts'
import type { SendRequest } from './request-feeder.ts'
import type { StateCommand } from './state-watch.ts'

/** The workload, the faults and the cluster of a run. */
export interface ApplicationRunOptions {
  readonly seed: number
  /** Undefined for the run without faults, which shows the application's normal behaviour. */
  readonly faults: FaultPlan | undefined
  /** Whether the run repeats a failure with the behaviour of an earlier history, without a run before it. */
  readonly isRepeat?: boolean
  /** The input of an earlier run, which a run without faults sends instead of new records. */
  readonly replay?: Replay | undefined
  readonly workload: Workload
  /** The serial number in the id of the first record. */
  readonly firstSerial: number
  /** Records per second. */
  readonly rate: number
  /** The application's name in messages, such as `billing.js`. */
  readonly name: string
  /** The output topics; empty if only a command prints the results. */
  readonly out: readonly string[]
  /** The records that other topics must contain before the application starts. */
  readonly lookups: ReadonlyMap<string, readonly SampleRecord[]>
  /** The schemas to register for the values of topics. Topics that already have schemas need none. */
  readonly schemas?: ReadonlyMap<string, SchemaJson>
  readonly expect: Expectation
  readonly requiresOrder: boolean
  readonly nodes: readonly NodeId[]
  readonly brokers: readonly (Address & { readonly id: NodeId })[]
  /** The partition count of topics that the run creates; undefined if all topics must exist. */
  readonly partitions: number | undefined
  /** Whether the cluster exists only for this check, so that the run without faults may delete its input afterwards. */
  readonly isDisposable: boolean
  /** How long the application may take to start reading its topics. */
  readonly startMs: Millis
  /** The application is considered stuck if it produces no result for this long. */
  readonly patienceMs: Millis
}

/** The dependencies of a run against an application. */
export interface ApplicationDeps extends ChaosDeps {
  readonly application: ApplicationProcesses
  /** Returns the lines that the `--result` command prints. */
  readonly results?: () => Promise<readonly string[]>
  readonly state?: StateCommand | undefined
  /** Sends each input record directly to the application (`--send`), instead of to an input topic. */
  readonly send?: SendRequest | undefined
  readonly dependencies?: ReadonlyMap<string, Dependency>
  /** Called with the application's groups if it has received no record, while it is still running. */
  readonly onUnread?: (groupIds: readonly string[]) => Promise<void>
}

/** The application exited although no fault was injected. */
export class ApplicationEndedError extends Error {
  override readonly name = 'ApplicationEndedError'
  readonly code: number | undefined

  constructor(code: number | undefined) {
    super(`the application exited with code ${code}, although no fault was injected`)
    this.code = code
  }
}

/** The application is running, but has not read any record. */
export class ApplicationNotReadingError extends Error {
  override readonly name = 'ApplicationNotReadingError'
  override readonly message = 'the application has not joined a group, committed an offset or written any output'
}

/** The application has accepted no request. The message is the error of the last one. */
export class ApplicationNotAcceptingError extends Error {
  override readonly name = 'ApplicationNotAcceptingError'
}

/** The progress of a run, for display. */
export interface ApplicationView {
  readonly phase: 'starting' | 'running' | 'waiting' | 'blocked'
  /** The time since the first record was sent. */
  readonly elapsedMs: Millis
  readonly inputs: number
  /** Undefined if only the state is checked. */
  readonly results: number | undefined
  readonly faults: readonly string[]
  readonly faultsBegun: number
  readonly pointsTried: number
}
