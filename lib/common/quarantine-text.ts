/** Describes quarantined logs, for the command line and the web UI. */
import { plural } from './quantities.ts'

const reasons: Readonly<Record<string, string>> = {
  unknownTopic: 'the metadata has no such topic',
  notAssigned: 'not assigned to this node',
  conflict: 'conflicts with the leader',
  repair: 'a corrupt log is being copied again, or its repair could not confirm all records',
  metadata: 'metadata that a restore has discarded',
}

/** The next step for an operator. */
export const quarantineAdvice = 'To export or remove them, start with "samsa storage quarantine list".'

/** Describes why a log is quarantined. */
export function quarantineReason(reason: string): string {
  return reasons[reason] ?? reason
}

/** Returns one sentence for each broker that has quarantined logs, followed by the advice. */
export function quarantineWarnings(
  logs: readonly { readonly broker: number; readonly topic: string | null; readonly reason: string }[],
): readonly string[] {
  const brokers = [...new Set(logs.map(({ broker }) => broker))].sort((a, b) => a - b)
  const sentences = brokers.map((id) => {
    const own = logs.filter(({ broker }) => broker === id)
    const names = [
      ...new Set(own.map(({ topic, reason }) => topic ?? (reason === 'metadata' ? 'metadata' : 'unknown topics'))),
    ]
    const listed = [...names.slice(0, 5), ...(names.length > 5 ? ['…'] : [])].join(', ')
    return `Node ${id} has ${plural(own.length, 'quarantined log')} with records that the cluster does not serve (${listed}).`
  })
  return sentences.length === 0 ? [] : [...sentences, quarantineAdvice]
}
