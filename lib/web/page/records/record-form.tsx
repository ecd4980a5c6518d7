/** The form for producing a new record or resending an existing one. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { BytesJson, RecordJson } from '../../../client/consumer/record-json.ts'
import { useAction } from '../parts/action.tsx'
import { Dialog } from '../parts/dialog.tsx'
import { count, fieldOf } from '../parts/text.ts'
import { store } from '../store.ts'

interface Sent {
  readonly partition: number
  readonly offset: number
}

/**
 * The record form. `again` is a record to resend; its unedited parts keep their exact bytes, even if they are binary.
 */
export function RecordForm({
  topic,
  again,
  close,
}: {
  readonly topic: string
  readonly again: RecordJson | undefined
  readonly close: () => void
}) {
  const form = useRef<HTMLFormElement>(null)
  const [sent, setSent] = useState<Sent>()
  const { run, isBusy, problem } = useAction()
  useLayoutEffect(() => {
    if (again !== undefined && form.current !== null) fillForm(form.current, again)
  }, [again])
  const send = (event: SubmitEvent): void => {
    event.preventDefault()
    const fields = new FormData(event.currentTarget as HTMLFormElement)
    const text = (name: string): string => fieldOf(fields, name)
    setSent(undefined)
    run(async () => {
      const record = {
        key: text('key') === '' && again?.key !== '' ? null : original(text('key'), again?.key),
        value: fields.has('tombstone') ? null : original(text('value'), again?.value ?? undefined),
        headers: parseHeaders(text('headers'), again?.headers ?? []),
        ...(text('partition') === '' ? {} : { partition: Number(text('partition')) }),
      }
      setSent(await store.connection?.request<Sent>('POST', `/api/topics/${encodeURIComponent(topic)}/records`, record))
    })
  }
  return (
    <Dialog title="Send a record" close={close}>
      <form class="fields" onSubmit={send} ref={form}>
        <label class="full">
          Key{isBinary(again?.key) && ' (base64)'} <textarea name="key" rows={1} placeholder="none" />
        </label>
        <label class="full">
          Value{isBinary(again?.value) && ' (base64)'} <textarea name="value" rows={5} />
        </label>
        <label class="full">
          Headers <textarea name="headers" rows={2} placeholder="name: value" />
        </label>
        <label>
          Partition <input name="partition" type="number" min="0" placeholder="by key" />
        </label>
        <label title="A record with a null value, which makes compaction remove its key">
          <input name="tombstone" type="checkbox" /> Tombstone
        </label>
        {problem}
        <footer>
          {' '}
          {sent !== undefined && (
            <output>
              Stored in partition {sent.partition} at offset {count(sent.offset)}.
            </output>
          )}
          <button class="primary" disabled={isBusy}>
            Send
          </button>
        </footer>
      </form>
    </Dialog>
  )
}

function fillForm({ elements }: HTMLFormElement, again: RecordJson): void {
  const fill = (name: string, text: string): void => {
    const field = elements.namedItem(name)
    if (field instanceof HTMLInputElement || field instanceof HTMLTextAreaElement) field.value = text
  }
  fill('key', editable(again.key))
  fill('value', editable(again.value))
  fill('headers', again.headers.map(headerLine).join('\n'))
  const tombstone = elements.namedItem('tombstone')
  if (tombstone instanceof HTMLInputElement) tombstone.checked = again.value === null
}

function isBinary(value: BytesJson | undefined): value is { readonly base64: string } {
  return typeof value === 'object' && value !== null
}

function editable(value: BytesJson): string {
  return isBinary(value) ? value.base64 : (value ?? '')
}

/**
 * Returns the original value if the field is unedited, since form fields normalize line breaks. Binary stays base64.
 */
function original(text: string, before: BytesJson | undefined): BytesJson {
  if (before !== undefined && editable(before).replaceAll(/\r\n?/g, '\n') === text) return before
  return isBinary(before) ? { base64: text } : text
}

type Header = RecordJson['headers'][number]

/** Formats a header as a single line, escaping line breaks in its value. */
function headerLine({ key, value }: Header): string {
  return `${key}: ${editable(value)}`.replaceAll('\r', '\\r').replaceAll('\n', '\\n')
}

/** Parses the headers field. Unedited lines keep their original header. Throws an error to show to the user. */
function parseHeaders(text: string, before: readonly Header[]): readonly Header[] {
  const left = [...before]
  return text.split('\n').flatMap((line) => {
    const index = left.findIndex((header) => headerLine(header) === line)
    if (index >= 0) return left.splice(index, 1)
    if (line.trim() === '') return []
    const [, key, value = ''] = /^([^:]*):(.*)$/.exec(line) ?? []
    if (key === undefined) throw new Error(`The header "${line}" has no colon. Use the format NAME: VALUE.`)
    return [{ key: key.trim(), value: value.trim() }]
  })
}
