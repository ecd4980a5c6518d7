/** The form for producing a new record or resending an existing one. */
import { useState } from 'preact/hooks'
import type { BytesJson, RecordJson } from '../../../client/consumer/record-json.ts'
import { useAction } from '../parts/action.tsx'
import { Dialog, takeFocus } from '../parts/dialog.tsx'
import { capitalized, count, fieldOf } from '../parts/text.ts'
import { Waiting } from '../parts/waiting.tsx'
import { store } from '../store.ts'
import { EncodingChoice, type TopicSchemas, useTopicSchemas } from './encoding.tsx'
import { decodingOf } from './proto-files.ts'
import { Select } from '../parts/change-form.tsx'

type Part = 'key' | 'value'

interface FormProps {
  readonly topic: string
  readonly again: RecordJson | undefined
  readonly onSent: () => void
}

interface Sent {
  readonly partition: number
  readonly offset: number
  readonly warnings?: readonly string[]
}

/**
 * The record form. `again` is a record to resend; its unedited parts keep their exact bytes, even if they are binary.
 */
export function RecordForm({ close, ...props }: FormProps & { readonly close: () => void }) {
  const schemas = useTopicSchemas(props.topic)
  return (
    <Dialog title="Send a record" close={close}>
      {schemas === undefined ? <Waiting /> : <Fields {...props} schemas={schemas} />}
    </Dialog>
  )
}

/** A key or value of the record to resend. `shown` is its decoded text if that can be encoded again. */
interface Before {
  readonly stored: BytesJson
  readonly shown: BytesJson
  readonly isDecoded: boolean
}

function beforeOf(again: RecordJson, part: Part, schemas: TopicSchemas): Before {
  const canEncode = schemas[part] !== undefined || (part === 'value' && schemas.plain !== undefined)
  const text = canEncode ? (part === 'key' ? again.decodedKey : again.decodedValue)?.text : undefined
  return { stored: again[part], shown: text ?? again[part], isDecoded: text !== undefined }
}

/** Returns the request for the form's fields. Throws an error to show to the user. */
async function requestOf(
  topic: string,
  fields: FormData,
  again: RecordJson | undefined,
  schemas: TopicSchemas,
): Promise<object> {
  const text = (name: string): string => fieldOf(fields, name)
  const contentOf = (part: Part, isNull: boolean): readonly [content: BytesJson, subject?: string] => {
    const subject = text(`${part}Subject`)
    const before = again && again[part] !== null ? beforeOf(again, part, schemas) : undefined
    if (isNull) return [null]
    // Form fields normalize line breaks, so an unedited field is sent as it was stored.
    const isUnedited = before !== undefined && editable(before.shown).replaceAll(/\r\n?/g, '\n') === text(part)
    if (isUnedited && before.isDecoded === (subject !== '')) return [before.stored]
    if (subject !== '') return [text(part), subject]
    return [isBinary(before?.shown) ? { base64: text(part) } : text(part)]
  }
  const [key, keySubject] = contentOf('key', text('key') === '' && again?.key !== '')
  const [value, subject] = contentOf('value', fields.has('tombstone'))
  const headers = parseHeaders(text('headers'), again?.headers ?? [])
  const partition = text('partition') === '' ? undefined : Number(text('partition'))
  const isPlain = subject !== undefined && schemas.plain !== undefined
  const encoding = isPlain ? { proto: (await decodingOf(topic))['proto'] ?? '' } : { subject }
  return { key, keySubject, value, ...encoding, headers, partition, message: text('message') || undefined }
}

function Fields({ topic, again, onSent, schemas }: FormProps & { readonly schemas: TopicSchemas }) {
  const [sent, setSent] = useState<Sent>()
  const { run, isBusy, problem } = useAction()
  const send = (event: SubmitEvent): void => {
    event.preventDefault()
    const fields = new FormData(event.currentTarget as HTMLFormElement)
    setSent(undefined)
    run(async () => {
      const path = `/api/topics/${encodeURIComponent(topic)}/records`
      setSent(await store.connection?.request<Sent>('POST', path, await requestOf(topic, fields, again, schemas)))
      onSent()
    })
  }
  return (
    <form class="fields" onSubmit={send}>
      {schemas.problem !== undefined && <p class="caution">{schemas.problem}</p>}
      <PartFields part="key" again={again} schemas={schemas} />
      <PartFields part="value" again={again} schemas={schemas} />
      <label class="full">
        Headers{' '}
        <textarea
          name="headers"
          rows={2}
          placeholder="name: value"
          defaultValue={again?.headers.map(headerLine).join('\n')}
        />
      </label>
      <label>
        Partition <input name="partition" type="number" min="0" placeholder="by key" />
      </label>
      <label title="A record with a null value, which makes compaction remove its key">
        <input name="tombstone" type="checkbox" defaultChecked={again?.value === null} /> Tombstone
      </label>
      {problem}
      {sent?.warnings !== undefined && <p class="caution">{sent.warnings.join(' ')}</p>}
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
  )
}

function PartFields({
  part,
  again,
  schemas,
}: {
  readonly part: Part
  readonly again: RecordJson | undefined
  readonly schemas: TopicSchemas
}) {
  const [title, schema, isKey] = [capitalized(part), schemas[part], part === 'key']
  const before = again && beforeOf(again, part, schemas)
  const isEncoded = before === undefined || before.stored === null || before.isDecoded
  return (
    <>
      <label class="full">
        {title}
        {isBinary(before?.shown) && ' (base64)'}{' '}
        <textarea
          name={part}
          rows={isKey ? 1 : 5}
          placeholder={isKey ? 'none' : schema && 'JSON'}
          defaultValue={editable(before?.shown ?? null)}
          ref={isKey ? takeFocus : null}
        />
      </label>
      {schema && (
        <EncodingChoice
          label={`Encoding of the ${part}`}
          name={`${part}Subject`}
          schema={schema}
          isDefault={isEncoded}
        />
      )}
      {!isKey && schemas.plain !== undefined && (
        <Select
          label="Encoding of the value"
          name="valueSubject"
          value={isEncoded ? schemas.plain : ''}
          options={[schemas.plain, ['', 'No schema']]}
        />
      )}
      {!isKey && schema?.schemaType === 'PROTOBUF' && (
        <label>
          Message <input name="message" placeholder="the first" defaultValue={again?.decodedValue?.message} />
        </label>
      )}
    </>
  )
}

function isBinary(value: BytesJson | undefined): value is { readonly base64: string } {
  return typeof value === 'object' && value !== null
}

function editable(value: BytesJson): string {
  return isBinary(value) ? value.base64 : (value ?? '')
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
