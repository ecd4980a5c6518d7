/**
 * The accepted differences from Kafka. Each one cites the row of docs/reference/kafka-differences.md that explains it.
 */
import type { Difference } from './comparison.ts'

export interface Explanation {
  /** The first cell of a table row in docs/reference/kafka-differences.md. */
  readonly row: string
  readonly step: RegExp
  readonly field: RegExp
  /** Patterns for the two values, where the row explains only certain values. A missing value is `undefined`. */
  readonly samsa?: RegExp
  readonly kafka?: RegExp
}

/** Matches the fields that contain text for people. */
export const textFields = /(rrorMessage|documentation|statusDetail)$/

export const explanations: readonly Explanation[] = [
  { row: 'Kerberos and delegation tokens', step: /ApiVersions/, field: /^apiKeys\[(38|39|40|41)\]/ },
  { row: 'UnregisterController', step: /ApiVersions/, field: /^apiKeys\[94\]/ },
  { row: 'feature levels', step: /ApiVersions/, field: /Features\[(metadata|kraft|samsa\.store)\.version\]/ },
  // The sample asks for Samsa's metadata.version, which is a downgrade for Kafka.
  { row: 'feature levels', step: /UpdateFeatures/, field: /^(errorCode|errorMessage|results)/ },
  // Kafka runs with static voters, which is kraft.version 0.
  { row: 'feature levels', step: /RemoveRaftVoter/, field: /^errorCode$/, samsa: /^127$/, kafka: /^35$/ },
  { row: 'feature levels', step: /DescribeQuorum/, field: /replicaDirectoryId$/, kafka: /no id/ },
  { row: 'offsets of the metadata log', step: /DescribeQuorum/, field: /(highWatermark|logEndOffset)$/ },
  { row: 'first leader epoch of a partition', step: /./, field: /\]\.leaderEpoch$/, samsa: /^\d+$/, kafka: /^0$/ },
  {
    row: 'wording of messages',
    step: /./,
    field: textFields,
    samsa: /^"/,
    kafka: /^"/,
  },
  { row: 'wording of messages', step: /delete while active/, field: /errorMessage$/, samsa: /^"/, kafka: /^null$/ },
  { row: 'heartbeat interval of a streams group', step: /^streams/, field: /^heartbeatIntervalMs$/, samsa: /^500$/ },
  {
    row: 'assignment epoch of an empty consumer or streams group',
    step: /describe when empty/,
    field: /assignmentEpoch$/,
  },
  { row: 'first assignment in a share group', step: /ShareGroupHeartbeat/, field: /^assignment/ },
  {
    row: 'unused fields of share responses',
    step: /^shareGroups/,
    field: /currentLeader/,
    samsa: /^-1$/,
    kafka: /^0$/,
  },
  {
    row: 'unused fields of share responses',
    step: /ReadShareGroupState /,
    field: /startOffset$/,
    samsa: /^-1$/,
    kafka: /^0$/,
  },
]

export const explains = (explanation: Explanation, difference: Difference): boolean =>
  (['step', 'field', 'samsa', 'kafka'] as const).every((key) => explanation[key]?.test(String(difference[key])) ?? true)

/** Returns the differences without an explanation, and the explanations that match no difference. */
export const judge = (differences: readonly Difference[]) => ({
  unexplained: differences.filter((difference) => !explanations.some((entry) => explains(entry, difference))),
  obsolete: explanations.filter((entry) => !differences.some((difference) => explains(entry, difference))),
})
