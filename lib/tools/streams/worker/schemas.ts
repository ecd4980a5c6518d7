/** Loads the schemas of input records for the codecs that use a schema registry. */
import { schemaLoading } from '../../../client/schemas/schema-reader.ts'
import type { Plan } from '../core/types.ts'

/** Returns the `prepare` option for the fetchers that read a program's inputs and restore its tables. */
export function inputSchemaLoading({ parts }: Plan): ReturnType<typeof schemaLoading> {
  const inputs = parts.flatMap((part) => part.inputs)
  return schemaLoading(
    inputs.map(({ topic, step }) => ({ topic, codec: 'value' in step ? step.value : undefined, part: 'value' })),
  )
}
