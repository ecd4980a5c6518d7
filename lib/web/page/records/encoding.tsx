/** The choice of how the record form encodes a key or a value. */
import { useEffect, useState } from 'preact/hooks'
import type { VersionJson } from '../../../client/schemas/registry-client.ts'
import type { SubjectJson } from '../../http/api/schemas.ts'
import { RequestError } from '../live/connection.ts'
import { Select } from '../parts/change-form.tsx'
import { formatNames } from '../parts/text.ts'
import { store } from '../store.ts'
import { protoFilesOf } from './proto-files.ts'

/** The latest schemas of a topic. `problem` is set if it is unknown whether the topic has any. */
export interface TopicSchemas {
  readonly key?: VersionJson | undefined
  readonly value?: VersionJson | undefined
  readonly problem?: string
  /** The message of the chosen .proto file, if the topic has no registered schema for its values. */
  readonly plain?: string | undefined
}

async function latestOf(subject: string): Promise<VersionJson | undefined> {
  try {
    return (await store.connection?.request<SubjectJson>('GET', `/api/schemas/${encodeURIComponent(subject)}`))
      ?.versions[0]
  } catch (error) {
    if (error instanceof RequestError && error.error === 'SCHEMA_NOT_FOUND') return undefined
    throw error
  }
}

/** Returns the schemas of a topic, or undefined while they are loading. */
export function useTopicSchemas(topic: string): TopicSchemas | undefined {
  const [schemas, setSchemas] = useState<TopicSchemas>()
  useEffect(() => {
    const plain = protoFilesOf(topic)?.message
    Promise.all([latestOf(`${topic}-key`), latestOf(`${topic}-value`)]).then(
      ([key, value]) => setSchemas({ key, value, plain: value === undefined ? plain : undefined }),
      (error: Error) =>
        setSchemas(
          plain !== undefined
            ? { plain }
            : { problem: `The topic's schemas are unknown, so the record is sent as typed. ${error.message}` },
        ),
    )
  }, [topic])
  return schemas
}

/** A field whose value is the subject to encode with, or empty for no encoding. */
export function EncodingChoice({
  label,
  name,
  schema: { subject, version, schemaType = 'AVRO' },
  isDefault,
}: {
  readonly label: string
  readonly name: string
  readonly schema: VersionJson
  readonly isDefault: boolean
}) {
  const options = [
    [subject, `${formatNames[schemaType]}, ${subject} v${version}`],
    ['', 'No schema'],
  ] as const
  const [isPlain, setIsPlain] = useState(!isDefault)
  return (
    <>
      <Select
        label={label}
        name={name}
        value={isDefault ? subject : ''}
        options={options}
        onChange={(chosen) => setIsPlain(chosen === '')}
      />
      {isPlain && (
        <p class="caution">This is sent as typed. Consumers that use the schema of {subject} cannot read plain text.</p>
      )}
    </>
  )
}
