/** Loads the schemas of input records for the codecs that use a schema registry. */
import { readerOf, schemaLoading, type SchemaReader } from '../../../client/schemas/schema-reader.ts'
import type { Input, Plan } from '../core/types.ts'

/** Returns the `prepare` option for the fetchers that read a program's inputs and restore its tables. */
export function inputSchemaLoading({ parts }: Plan): ReturnType<typeof schemaLoading> {
  const inputs = parts.flatMap((part) => part.inputs)
  return schemaLoading(
    inputs.map(({ topic, step }) => ({ topic, codec: 'value' in step ? step.value : undefined, part: 'value' })),
  )
}

/** Returns the pinned schema of an input's codec, if the codec has one. */
export function pinOf({ step }: Input): SchemaReader['pin'] {
  return readerOf('value' in step ? step.value : undefined)?.pin
}
