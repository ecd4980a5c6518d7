/** The recent diagnoses of consumer groups, from which `/api/lags` derives their statuses. */
import { explainGroup } from '../../../client/explain/explain-group.ts'
import type { Finding } from '../../../client/explain/finding.ts'
import type { GroupStatus } from '../../../client/explain/status-names.ts'
import { KafkaError } from '../../../client/errors.ts'
import type { Millis } from '../../../common/ids.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'

const repeatedAfterMs: Millis = 120_000
/**
 * The age at which a diagnosis is discarded. It exceeds `repeatedAfterMs`, so that the old diagnosis stays available
 * while the next one runs.
 */
const expiredAfterMs: Millis = 180_000
const maxKept = 100

interface Diagnosis {
  readonly at: Millis
  /** Undefined if the diagnosis has failed. */
  readonly findings: readonly Finding[] | undefined
  /** The status that the lag readings alone showed when the diagnosis was first used. */
  basis?: GroupStatus
}

/** Runs one diagnosis at a time in the background, because each can watch its group for most of a minute. */
export class Diagnoses {
  readonly #kafka: Kafka
  readonly #byGroup = new Map<string, Diagnosis>()
  #isRunning = false

  constructor(kafka: Kafka) {
    this.#kafka = kafka
  }

  /** Returns the findings, unless they are old or the lag readings have since changed to another status. */
  findingsOf(groupId: string, basis: GroupStatus): readonly Finding[] | undefined {
    const diagnosis = this.#byGroup.get(groupId)
    if (diagnosis === undefined) return undefined
    diagnosis.basis ??= basis
    if (diagnosis.basis === basis && this.#ageOf(groupId) < expiredAfterMs) return diagnosis.findings
    this.forget(groupId)
    return undefined
  }

  remember(groupId: string, findings: readonly Finding[] | undefined): void {
    this.forget(groupId)
    this.#byGroup.set(groupId, { at: this.#kafka.deps.clock.monotonic(), findings })
    const [oldest] = this.#byGroup.keys()
    if (oldest !== undefined && this.#byGroup.size > maxKept) this.forget(oldest)
  }

  forget(groupId: string): void {
    this.#byGroup.delete(groupId)
  }

  /** Diagnoses the first of these groups that has no recent diagnosis. Rejects only on a bug. */
  async refresh(groupIds: readonly string[]): Promise<void> {
    const groupId = groupIds.find((candidate) => this.#ageOf(candidate) > repeatedAfterMs)
    if (groupId === undefined || this.#isRunning) return
    this.#isRunning = true
    try {
      this.remember(groupId, await explainGroup(this.#kafka.cluster, groupId, timeoutMs))
    } catch (error) {
      // Without a diagnosis, the web UI shows the status that follows from the group's lag alone.
      this.remember(groupId, undefined)
      if (!(error instanceof KafkaError)) throw error
    } finally {
      this.#isRunning = false
    }
  }

  #ageOf(groupId: string): Millis {
    return this.#kafka.deps.clock.monotonic() - (this.#byGroup.get(groupId)?.at ?? -Infinity)
  }
}
