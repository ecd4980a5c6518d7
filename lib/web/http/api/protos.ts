/** `/api/protos`: takes .proto files, and returns the id with which requests for records refer to one message. */
import { createHash } from 'node:crypto'
import { Hono } from 'hono'
import * as v from 'valibot'
import { HttpFailure } from '../failure.ts'
import { body, schemaRules } from '../input.ts'
import { type Kafka, maxProtoBytes } from '../kafka.ts'
import { sandbox } from '../sandbox.ts'

const upload = v.strictObject({
  files: v.array(v.strictObject({ name: v.string(), text: v.string() })),
  message: v.optional(v.string()),
})

/** Creates the route. It stores nothing in the cluster. */
export function protoRoutes({ protos }: Kafka): Hono {
  return new Hono().post('/protos', async (context) => {
    const { files, message } = await body(context, upload, schemaRules)
    const text = JSON.stringify([files, message])
    if (text.length > maxProtoBytes)
      throw new HttpFailure(413, 'MESSAGE_TOO_LARGE', `The files are larger than ${maxProtoBytes} bytes.`)
    const id = createHash('sha256').update(text).digest('base64url')
    const plain = protos.get(id) ?? (await sandbox.run('loadProto', { files, message }))
    protos.set(id, plain, text.length)
    return context.json({ id, message: plain.message })
  })
}
