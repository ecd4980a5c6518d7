/**
 * The dialog for one record. It shows the key and value as JSON, text or hex, and copies or downloads their exact
 * bytes.
 */
import { useEffect, useRef, useState } from 'preact/hooks'
import type { BytesJson, DecodedJson, RecordJson } from '../../../client/consumer/record-json.ts'
import { Badge } from '../parts/badge.tsx'
import { download } from '../parts/download.ts'
import { bytes, count, formatNames, moment, utc } from '../parts/text.ts'
import { linkTo } from '../route.ts'
import { store } from '../store.ts'
import { JsonTree } from './json-tree.tsx'
import { base64Of, bytesOf, formatOf, hexOf, indented, lineOf, numberOf, registryJson, textOf } from './values.ts'
import { isReadOnly } from '../console.ts'
import { decodingOf } from './proto-files.ts'

/** The partition and offset of a record. */
export interface RecordPosition {
  readonly partition: number
  readonly offset: number
}

/**
 * The record dialog. `go` shows another record or closes the dialog. `newer` and `older` are the adjacent records.
 */
export function RecordDetails({
  record,
  problem,
  newer,
  older,
  go,
  again,
}: {
  readonly record: RecordJson | undefined
  readonly problem: string | undefined
  readonly newer: RecordPosition | undefined
  readonly older: RecordPosition | undefined
  readonly go: (position: RecordPosition | undefined) => void
  readonly again: () => void
}) {
  const dialog = useRef<HTMLDialogElement>(null)
  useEffect(() => {
    dialog.current?.showModal()
    // Focus the dialog and not its first button, so that screen readers announce the record.
    dialog.current?.focus()
  }, [])
  useEffect(() => {
    // Listen globally, because the dialog loses the focus when the focused button is removed or disabled.
    const onKey = ({ key }: KeyboardEvent): void => {
      const position = key === 'ArrowLeft' ? newer : key === 'ArrowRight' ? older : undefined
      if (position !== undefined) go(position)
    }
    addEventListener('keydown', onKey)
    return () => removeEventListener('keydown', onKey)
  })
  return (
    <dialog class="record" aria-label="Record" tabIndex={-1} ref={dialog} onClose={() => go(undefined)}>
      <header>
        <div>
          <h2 aria-live="polite">
            {record === undefined ? 'Record' : `${record.topic}/${record.partition} at ${count(record.offset)}`}
          </h2>
          <small>
            {record !== undefined &&
              (record.timestamp < 0 ? 'no timestamp' : `${moment(record.timestamp)} (${utc(record.timestamp)})`)}
          </small>
        </div>
        <span class="actions">
          <button type="button" disabled={newer === undefined} onClick={() => go(newer)} title="Left arrow key">
            Newer
          </button>
          <button type="button" disabled={older === undefined} onClick={() => go(older)} title="Right arrow key">
            Older
          </button>
          <button type="button" onClick={() => dialog.current?.close()}>
            Close
          </button>
        </span>
      </header>
      {problem !== undefined && <p class="problem">{problem}</p>}
      {record !== undefined && <Content record={record} again={again} />}
    </dialog>
  )
}

function Content({ record, again }: { readonly record: RecordJson; readonly again: () => void }) {
  const { topic, partition, offset, key, headers, value } = record
  return (
    <>
      <Part
        title="Value"
        subject={`${topic}-value`}
        value={value}
        decoded={record.decodedValue}
        file={`${topic}-${partition}-${offset}`}
      />
      <Part
        title="Key"
        subject={`${topic}-key`}
        value={key}
        decoded={record.decodedKey}
        file={`${topic}-${partition}-${offset}-key`}
      />
      {headers.length > 0 && (
        <section>
          <h3>Headers</h3>
          <dl class="headers">
            {headers.map((header, index) => (
              <div key={index}>
                <dt>{header.key}</dt>
                <dd>
                  <pre>{lineOf(header.value)}</pre>
                </dd>
              </div>
            ))}
          </dl>
        </section>
      )}
      <p hidden={isReadOnly}>
        <button type="button" onClick={again}>
          Resend …
        </button>
      </p>
    </>
  )
}

type View = 'JSON' | 'Text' | 'Hex'

/** Describes the size and the format of a key or a value. */
function summaryOf(raw: Uint8Array<ArrayBuffer>, text: string | undefined, decoded: DecodedJson | undefined): string {
  const size = bytes(raw.length)
  if (decoded?.schemaType !== undefined) return size
  if (text !== undefined) return decoded === undefined ? `${size}, text without a schema` : size
  const number = numberOf(raw)
  return `${size}, ${formatOf(raw) ?? 'binary'}${number === undefined ? '' : `, ${number} as a number`}`
}

interface PartProps {
  readonly title: string
  /** The subject under which serializers register the schema by default. */
  readonly subject: string
  readonly value: BytesJson
  readonly decoded: DecodedJson | undefined
  readonly file: string
}

/** Shows a key or a value. */
function Part({ title, subject, value, decoded, file }: PartProps) {
  const [chosen, setChosen] = useState<View>()
  const [isCopied, setCopied] = useState(false)
  if (value === null)
    return (
      <section>
        <h3>{title}</h3>
        <p class="quiet">{title === 'Key' ? 'none' : 'none (tombstone)'}</p>
      </section>
    )
  const raw = bytesOf(value)
  const text = textOf(value)
  const json = indented(decoded?.text ?? text ?? registryJson(raw) ?? '') ?? decoded?.text
  const views: readonly View[] = [
    ...(json === undefined ? [] : (['JSON'] as const)),
    ...(text === undefined ? [] : (['Text'] as const)),
    'Hex',
  ]
  const view = views.find((option) => option === chosen) ?? views[0]
  const copied = text ?? base64Of(raw)
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(copied)
    setCopied(true)
  }
  return (
    <section aria-label={title}>
      <div class="toolbar">
        <h3>{title}</h3>
        {views.length > 1 && (
          <span class="segments">
            {views.map((option) => (
              <button type="button" aria-pressed={option === view} key={option} onClick={() => setChosen(option)}>
                {option}
              </button>
            ))}
          </span>
        )}
        {decoded?.schemaType !== undefined && (
          <SchemaLink id={decoded.schemaId} format={formatNames[decoded.schemaType]} subject={subject} />
        )}
        <span class="quiet">{summaryOf(raw, text, decoded)}</span>
        <button type="button" class="link" title="Copies the data exactly as it is stored" onClick={() => void copy()}>
          {isCopied ? 'Copied' : text === undefined ? 'Copy base64' : 'Copy'}
        </button>
        <button
          type="button"
          class="link"
          title="Downloads the bytes exactly as they are stored"
          onClick={() => download(new Blob([raw]), file)}
        >
          Download
        </button>
      </div>
      {decoded?.error !== undefined && <p class="quiet">{decoded.error}</p>}
      {view === 'JSON' && json !== undefined ? (
        <JsonTree json={json} key={file} />
      ) : (
        <pre class="code" tabIndex={0}>
          {view === 'Hex' ? hexOf(raw) : copied}
        </pre>
      )}
    </section>
  )
}

/** Links to the version that has the schema id. A record that names its schema by GUID links to the subject. */
function SchemaLink({
  id,
  format,
  subject,
}: {
  readonly id: number | string
  readonly format: string
  readonly subject: string
}) {
  // A message of a .proto file is in no registry. Its name has no hyphen, unlike a GUID.
  if (typeof id === 'string' && !id.includes('-'))
    return (
      <Badge tone="accent">
        {format}, {id}
      </Badge>
    )
  const query = new URLSearchParams({ id: String(id), subject }).toString()
  return (
    <a href={typeof id === 'number' ? `${linkTo('schemas')}?${query}` : linkTo('schemas', subject)}>
      <Badge tone="accent">
        {format}, schema {id}
      </Badge>
    </a>
  )
}

/** Returns the record at a position. It is fetched unless the list already has it untruncated. */
export function useRecord(
  topic: string,
  position: RecordPosition | undefined,
  listed: (RecordJson & { readonly cut?: object }) | undefined,
): { readonly record?: RecordJson; readonly problem?: string } {
  const [fetched, setFetched] = useState<{ readonly record?: RecordJson; readonly problem?: string }>({})
  const whole = listed?.cut === undefined ? listed : undefined
  const key = position === undefined ? '' : `${position.partition}/records/${position.offset}`
  useEffect(() => {
    setFetched({})
    if (key === '' || whole !== undefined) return undefined
    let isCurrent = true
    const path = `/api/topics/${encodeURIComponent(topic)}/partitions/${key}`
    decodingOf(topic)
      .then((decoding) =>
        store.connection?.request<RecordJson>('GET', `${path}?${new URLSearchParams(decoding).toString()}`),
      )
      .then(
        (record) => isCurrent && record !== undefined && setFetched({ record }),
        (error: unknown) =>
          isCurrent && setFetched({ problem: error instanceof Error ? error.message : String(error) }),
      )
    return () => void (isCurrent = false)
  }, [topic, key, whole === undefined])
  return whole === undefined ? fetched : { record: whole }
}
