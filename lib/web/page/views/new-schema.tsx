/** The dialog that registers a schema, after a preview of its changes and its compatibility. */
import type { VersionJson } from '../../../client/schemas/registry-client.ts'
import type { SchemaPreview } from '../../http/api/schemas.ts'
import { type Change, ChangeButton, Select } from '../parts/change-form.tsx'
import { formatNames } from '../parts/text.ts'
import { indented } from '../records/values.ts'
import { linkTo } from '../route.ts'
import { store } from '../store.ts'
import { Difference, versionPath } from './schema-difference.tsx'

/** Parses lines such as `shop.Address=address:2`. Throws an error to show to the user. */
function parseReferences(text: string) {
  const lines = text.split('\n').filter((line) => line.trim() !== '')
  return lines.map((line) => {
    const [, name, subject, version = '-1'] = /^\s*([^=]+?)\s*=\s*(.+?)(?::(\d+))?\s*$/.exec(line) ?? []
    if (name === undefined) throw new Error(`"${line}" is not a reference. Use NAME=SUBJECT or NAME=SUBJECT:VERSION.`)
    return { name, subject, version: Number(version) }
  })
}

async function plan(subject: string, field: (name: string) => string): Promise<Change> {
  const schema = {
    schema: field('schema'),
    schemaType: field('schemaType'),
    references: parseReferences(field('references')),
  }
  const name = encodeURIComponent(subject)
  const result = await store.connection?.request<SchemaPreview>('POST', `/api/schemas/${name}/preview`, schema)
  if (result === undefined || result.existing !== undefined)
    return {
      preview: (
        <p>
          Nothing changes, because v{result?.existing} of <b>{subject}</b> is this schema.
        </p>
      ),
      apply: undefined,
    }
  const apply = async (): Promise<void> => {
    await store.connection?.request('POST', `/subjects/${name}/versions`, schema)
    location.hash = linkTo('schemas', subject)
  }
  return {
    preview: <Verdict subject={subject} text={schema.schema} result={result} />,
    apply: result.isCompatible ? apply : undefined,
  }
}

function Verdict({
  subject,
  text,
  result,
}: {
  readonly subject: string
  readonly text: string
  readonly result: SchemaPreview
}) {
  const { latest, compatibility, isCompatible, errors, warnings } = result
  if (latest === undefined)
    return (
      <p>
        This creates the subject <b>{subject}</b>, whose compatibility level is {compatibility}.
      </p>
    )
  return (
    <>
      <p>
        {isCompatible ? 'This adds a version to' : 'The schema cannot be added to'} <b>{subject}</b>. It{' '}
        {isCompatible ? 'meets' : 'does not meet'} the compatibility level {compatibility}.
      </p>
      {errors.map((message) => (
        <p class="problem" key={message}>
          {message}
        </p>
      ))}
      {warnings.map((message) => (
        <p class="caution" key={message}>
          {message}
        </p>
      ))}
      <h3>Changes from v{latest}</h3>
      <Difference path={versionPath(subject, latest)} text={indented(text) ?? text} />
    </>
  )
}

/** The button that opens the dialog, for any subject, or for the next version after `latest`. */
export function NewSchema({ latest, done }: { readonly latest?: VersionJson; readonly done: () => void }) {
  const references = latest?.references?.map(({ name, subject, version }) => `${name}=${subject}:${version}`)
  return (
    <ChangeButton
      title={latest === undefined ? 'New schema' : 'New version'}
      verb="Register"
      plan={(field) => plan(latest?.subject ?? field('subject').trim(), field)}
      done={done}
    >
      {latest === undefined && (
        <label>
          Subject <input name="subject" required placeholder="orders-value" autocomplete="off" />
        </label>
      )}
      <Select label="Format" name="schemaType" value={latest?.schemaType} options={Object.entries(formatNames)} />
      <label class="full">
        Schema{' '}
        <textarea
          name="schema"
          rows={14}
          required
          spellcheck={false}
          defaultValue={latest && (indented(latest.schema) ?? latest.schema)}
        />
      </label>
      <label class="full">
        References{' '}
        <textarea
          name="references"
          rows={2}
          placeholder="NAME=SUBJECT or NAME=SUBJECT:VERSION"
          defaultValue={references?.join('\n')}
        />
      </label>
    </ChangeButton>
  )
}
