/** A collapsible form that focuses its first field when it is opened. */
import type { ComponentChildren } from 'preact'

/** A collapsible section. Setting `isOpen` opens it. */
export function Fold({
  title,
  isOpen = false,
  children,
}: {
  readonly title: string
  readonly isOpen?: boolean
  readonly children: ComponentChildren
}) {
  return (
    <details
      class="new"
      open={isOpen}
      onToggle={({ currentTarget }) => {
        if (currentTarget.open) currentTarget.querySelector<HTMLElement>('input, select, textarea')?.focus()
      }}
    >
      <summary>{title}</summary>
      {children}
    </details>
  )
}

/** A `ref` callback that focuses an element which appears as the result of a click. */
export function takeFocus(element: HTMLElement | null): void {
  element?.focus()
}
