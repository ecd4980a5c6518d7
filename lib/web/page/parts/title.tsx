/** The heading of a view. */
import type { ComponentChildren } from 'preact'
import { useEffect, useRef } from 'preact/hooks'

/**
 * True until the first view is shown. That view does not move the focus, so that screen readers start at the top of the
 * document.
 */
let isFirst = true

/** A heading that takes the focus on navigation, for keyboard and screen reader users. */
export function Title({ children }: { readonly children: ComponentChildren }) {
  const heading = useRef<HTMLHeadingElement>(null)
  useEffect(() => {
    const isTaken = isFirst || document.activeElement?.closest('main') !== null
    isFirst = false
    if (!isTaken) heading.current?.focus({ preventScroll: true })
  }, [])
  return (
    <h1 ref={heading} tabIndex={-1} aria-live="polite">
      {children}
    </h1>
  )
}
