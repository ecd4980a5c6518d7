/** A dialog in which the user fills in a form, sees what would change, and then confirms the change. */
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { useAction } from './action.tsx'
import { Dialog, takeFocus } from './dialog.tsx'
import { fieldOf } from './text.ts'
import { isReadOnly } from '../console.ts'

/** A change that has been planned but not made. */
export interface Change {
  readonly preview: ComponentChildren
  /** Makes the change. Undefined if there is nothing to do, or if the change would be rejected. */
  readonly apply: (() => Promise<unknown> | undefined) | undefined
}

interface ChangeProps {
  readonly title: string
  /** The label of the button that makes the change. */
  readonly verb: string
  /** Plans the change from the form's fields. It throws an error to show to the user. */
  readonly plan: (field: (name: string) => string) => Change | Promise<Change>
  /** Called after the change has been made. */
  readonly done: () => void
  /** The fields. Without any, the preview is shown at once. */
  readonly children?: ComponentChildren
}

/** The dialog, which is open while it is mounted. */
export function ChangeDialog({
  title,
  verb,
  plan,
  done,
  close,
  children,
}: ChangeProps & { readonly close: () => void }) {
  const form = useRef<HTMLFormElement>(null)
  const [change, setChange] = useState<Change>()
  const { run, isBusy, problem } = useAction()
  const hasFields = children !== undefined
  const preview = (): void => {
    const fields = new FormData(form.current ?? undefined)
    run(async () => setChange(await plan((name) => fieldOf(fields, name))))
  }
  const confirm = (): void =>
    run(async () => {
      await change?.apply?.()
      close()
      done()
    })
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    preview()
  }
  useLayoutEffect(() => void (hasFields || preview()), [])
  return (
    <Dialog title={title} close={close}>
      {/* The form stays mounted, so that "Back" returns to what the user has typed. */}
      <form class="fields" ref={form} hidden={!hasFields || change !== undefined} onSubmit={submit}>
        {children}
        {hasFields && change === undefined && problem}
        <footer>
          <button class="primary" disabled={isBusy}>
            Preview
          </button>
        </footer>
      </form>
      {!hasFields && change === undefined && (problem ?? <p class="quiet">Planning …</p>)}
      {change !== undefined && (
        <>
          <section class="preview" aria-label="Preview" tabIndex={-1} ref={takeFocus}>
            {change.preview}
          </section>
          {problem}
          <footer>
            {hasFields && (
              <button type="button" onClick={() => run(() => void setChange(undefined))}>
                Back
              </button>
            )}
            <button
              type="button"
              class={/^(Delete|Kill)/.test(verb) ? 'danger' : 'primary'}
              disabled={isBusy || change.apply === undefined}
              onClick={confirm}
            >
              {verb}
            </button>
          </footer>
        </>
      )}
    </Dialog>
  )
}

/** A button that opens the dialog. In a table row, `text` is a short label, and the title is its accessible name. */
export function ChangeButton({ text, ...props }: ChangeProps & { readonly text?: string }) {
  const [isOpen, setOpen] = useState(false)
  if (isReadOnly) return null
  return (
    <>
      <button
        type="button"
        class={text === undefined ? 'primary' : 'link'}
        aria-label={props.title}
        onClick={() => setOpen(true)}
      >
        {text ?? props.title}
      </button>
      {isOpen && <ChangeDialog {...props} close={() => setOpen(false)} />}
    </>
  )
}

/** A labelled list of choices. An option is a value, or a value with its text. */
export function Select({
  label,
  name,
  options,
  value,
  onChange,
}: {
  readonly label: string
  readonly name: string
  readonly options: readonly (string | readonly [value: string, text: string])[]
  readonly value?: string | undefined
  readonly onChange?: (value: string) => void
}) {
  const pairs = options.map((option) => (typeof option === 'string' ? ([option, option] as const) : option))
  const [chosen, setChosen] = useState<string>()
  const choose = (next: string): void => {
    setChosen(next)
    onChange?.(next)
  }
  return (
    <label>
      {label}
      <select
        name={name}
        aria-label={label}
        value={chosen ?? value ?? pairs[0]?.[0]}
        onChange={({ currentTarget }) => choose(currentTarget.value)}
      >
        {pairs.map(([option, text]) => (
          <option value={option} key={option}>
            {text}
          </option>
        ))}
      </select>
    </label>
  )
}
