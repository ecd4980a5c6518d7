/** A warning about records that nodes keep in their quarantine. */
import type { QuarantineEntry } from '../../../client/admin/quarantine.ts'
import { quarantineWarnings } from '../../../common/quarantine-text.ts'
import { usePolled } from './action.tsx'
import { Icon } from './icon.tsx'

const refreshMs = 15_000

/** A banner about quarantined logs. It renders nothing if there are none. */
export function QuarantineBanner() {
  const { data } = usePolled<{ readonly logs: readonly QuarantineEntry[] }>('/api/quarantine', refreshMs)
  const warnings = quarantineWarnings(data?.logs ?? [])
  if (warnings.length === 0) return null
  return (
    <section class="banner" data-tone="warn" aria-label="Quarantine">
      <Icon name="warn" />
      <div>
        <h2>Some records are quarantined</h2>
        <p>{warnings.join(' ')}</p>
      </div>
    </section>
  )
}
