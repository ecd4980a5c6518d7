/** The .proto files that the user has chosen for a topic. The browser keeps them, so they survive a failover. */
import { clusterPath } from '../console.ts'
import { store } from '../store.ts'

/** The request of `POST /api/protos`. */
export interface ProtoFiles {
  readonly files: readonly { readonly name: string; readonly text: string }[]
  readonly message: string | undefined
}

const keyOf = (topic: string): string => `samsa-proto${clusterPath}:${topic}`

const upload = (chosen: ProtoFiles) =>
  store.connection?.request<{ readonly id: string; readonly message: string }>('POST', '/api/protos', chosen)

/** Returns the files of a topic, if it has any. */
export function protoFilesOf(topic: string): ProtoFiles | undefined {
  const text = localStorage.getItem(keyOf(topic))
  return text === null ? undefined : (JSON.parse(text) as ProtoFiles)
}

/** Stores files after the server has checked them, or removes them for undefined. Throws RequestError. */
export async function chooseProtoFiles(topic: string, chosen: ProtoFiles | undefined): Promise<void> {
  if (chosen === undefined) localStorage.removeItem(keyOf(topic))
  else localStorage.setItem(keyOf(topic), JSON.stringify({ ...chosen, message: (await upload(chosen))?.message }))
}

/** Returns the query parameters that decode the records of a topic. Throws RequestError. */
export async function decodingOf(topic: string): Promise<Record<string, string>> {
  const chosen = protoFilesOf(topic)
  const uploaded = chosen && (await upload(chosen))
  return { decode: 'true', ...(uploaded && { proto: uploaded.id }) }
}
