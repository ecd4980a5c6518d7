/** Reads configs back after a change. */
import {
  type ConfigChange,
  type ConfigEntry,
  type ConfigResource,
  describeConfigs,
} from '../../../client/admin/configs.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { KafkaError } from '../../../client/errors.ts'
import { isSameValue } from '../../topic-changes/config-values.ts'
import { say } from './output.ts'

/** Apache Kafka confirms a change before its brokers have applied it. */
const propagationMs = 2000
const pollMs = 50

/**
 * Returns the changes with the values that the cluster reports for them, and warns about each difference. Sensitive
 * and unknown configs keep the requested value, because the cluster does not report theirs.
 */
export async function readBackConfigs(
  cluster: Cluster,
  resource: ConfigResource,
  changes: readonly ConfigChange[],
  timeoutMs: number,
): Promise<readonly ConfigChange[]> {
  if (changes.length === 0) return changes
  const ownSource = resource.type === 'broker' && resource.name === '' ? 'cluster' : resource.type
  const storedOf = (change: ConfigChange, entries: readonly ConfigEntry[]): ConfigChange => {
    const { value = null, source } = entries.find(({ name }) => name === change.name) ?? {}
    if (value === null || (change.value === null ? source !== ownSource : isSameValue(value, change.value)))
      return change
    return { name: change.name, value }
  }
  const { clock } = cluster.deps
  try {
    for (const deadline = clock.monotonic() + propagationMs; ; await cluster.delay(pollMs)) {
      const entries = await describeConfigs(
        cluster,
        resource,
        timeoutMs,
        changes.map(({ name }) => name),
      )
      const stored = changes.map((change) => storedOf(change, entries))
      const different = stored.filter((change) => !changes.includes(change))
      if (different.length > 0 && clock.monotonic() < deadline) continue
      for (const { name, value } of different)
        say(
          `samsa: warning: the cluster accepted the change, but reports ${name}=${value}. Another program may have changed it.`,
        )
      return stored
    }
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
    say(`samsa: warning: the cluster accepted the change, but it could not be read back. ${error.message}`)
    return changes
  }
}
