/** A short label for a state. */
import type { ComponentChildren } from 'preact'

/** The meaning of a colour: healthy, degraded, down, or none of these. */
export type Tone = 'good' | 'warn' | 'bad' | 'plain'

/** A badge. The `accent` tone marks a role, such as the leader, instead of a state. */
export function Badge({
  tone = 'plain',
  children,
}: {
  readonly tone?: Tone | 'accent'
  readonly children: ComponentChildren
}) {
  return (
    <span class="badge" data-tone={tone}>
      {children}
    </span>
  )
}
