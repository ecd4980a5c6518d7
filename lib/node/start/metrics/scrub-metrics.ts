/** The results of the scrubber as metrics. */
import type { ScrubFacts } from '../../../common/health/facts.ts'
import type { MetricFamily } from '../../../common/metric-families.ts'

/** Returns the families. The age has no sample before the first complete pass. */
export function scrubMetrics({
  lastPassAgeMs,
  verifiedBytes,
  findings,
  unrepairedLogs,
}: ScrubFacts): readonly MetricFamily[] {
  const family = (name: string, type: 'counter' | 'gauge', help: string, value: number | null): MetricFamily => ({
    name,
    type,
    help,
    samples: value === null ? [] : [{ labels: {}, value }],
  })
  return [
    family(
      'samsa_scrub_last_pass_age_seconds',
      'gauge',
      'Time since the scrubber last completed a pass.',
      lastPassAgeMs === null ? null : lastPassAgeMs / 1000,
    ),
    family('samsa_scrub_verified_bytes_total', 'counter', 'Bytes that the scrubber has verified.', verifiedBytes),
    family('samsa_scrub_findings_total', 'counter', 'Corrupt logs that the scrubber has found.', findings),
    family(
      'samsa_corrupt_logs',
      'gauge',
      'Logs that are known to be corrupt, and are not repaired yet.',
      unrepairedLogs,
    ),
  ]
}
