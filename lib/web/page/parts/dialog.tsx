/** Modal dialogs. The browser keeps the focus inside them, and closes them on Escape. */
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { isReadOnly } from '../console.ts'

/** A dialog that is open while it is mounted. It focuses its first field, or else its first button. */
export function Dialog({
  title,
  close,
  children,
}: {
  readonly title: string
  readonly close: () => void
  readonly children: ComponentChildren
}) {
  const dialog = useRef<HTMLDialogElement>(null)
  useLayoutEffect(() => {
    const opener = document.activeElement
    dialog.current?.showModal()
    dialog.current?.querySelector<HTMLElement>('input, select, textarea')?.focus()
    // The browser restores the focus when a dialog is closed, but not when it is removed.
    return () => queueMicrotask(() => void (opener instanceof HTMLElement && opener.focus()))
  }, [])
  return (
    <dialog aria-label={title} ref={dialog} onClose={close}>
      <header>
        <h2>{title}</h2>
        <button type="button" onClick={close}>
          Close
        </button>
      </header>
      {children}
    </dialog>
  )
}

/** A button that opens a dialog for a change, with the same title. */
export function DialogButton({
  title,
  kind = '',
  children,
}: {
  readonly title: string
  readonly kind?: 'primary' | ''
  readonly children: ComponentChildren
}) {
  const [isOpen, setOpen] = useState(false)
  if (isReadOnly) return null
  return (
    <>
      <button type="button" class={kind} onClick={() => setOpen(true)}>
        {title}
      </button>
      {isOpen && (
        <Dialog title={title} close={() => setOpen(false)}>
          {children}
        </Dialog>
      )}
    </>
  )
}

/** A `ref` callback that focuses an element which appears as the result of a click. */
export function takeFocus(element: HTMLElement | null): void {
  element?.focus()
}
