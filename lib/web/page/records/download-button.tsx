/** Downloads all records that match the current query, not only the visible ones. */
import { useState } from 'preact/hooks'
import { useAction } from '../parts/action.tsx'
import { download } from '../parts/download.ts'
import { bytes } from '../parts/text.ts'
import { store } from '../store.ts'
import type { RecordQuery } from './use-records.ts'
import { decodingOf } from './proto-files.ts'

/** The number of bytes at the end of an export that are searched for an error line. */
const tailBytes = 4096

/** A button that downloads the records as JSON lines. It saves a file only if the export is complete. */
export function DownloadButton({ criteria }: { readonly criteria: RecordQuery }) {
  const { run, isBusy, problem } = useAction()
  const [received, setReceived] = useState(0)
  return (
    <>
      <p>
        <button
          type="button"
          disabled={isBusy}
          title="Downloads all matching records as JSON lines"
          onClick={() => run(async () => download(await exported(criteria, setReceived), `${criteria.topic}.jsonl`))}
        >
          {isBusy ? `Downloading ${bytes(received)} …` : 'Download these records'}
        </button>
      </p>
      {problem}
    </>
  )
}

/** Fetches the export. Throws an error to show to the user. */
async function exported(
  { topic, partition, search, where, from, until }: RecordQuery,
  onProgress: (bytes: number) => void,
): Promise<Blob> {
  const params = Object.entries({
    partition,
    search,
    where,
    from: from || 'beginning',
    until: until || 'end',
    ...(await decodingOf(topic)),
  })
  const query = new URLSearchParams(params.filter(([, value]) => value !== ''))
  const url = store.connection?.address(`/topics/${encodeURIComponent(topic)}/records?${query.toString()}`) ?? ''
  let received = 0
  onProgress(received)
  const counting = new TransformStream<Uint8Array, Uint8Array>({
    transform(chunk, output) {
      onProgress((received += chunk.length))
      output.enqueue(chunk)
    },
  })
  const content = await fetch(url, { headers: store.connection?.headers ?? {}, credentials: 'omit' })
    .then(({ body }) => new Response(body?.pipeThrough(counting)).blob())
    .catch(() => {
      throw new Error('Nothing was saved, because the connection to the node broke.')
    })
  // An error is the whole body, or the last line of a stream that has ended early.
  const [, failure] = /(?:^|\n)(\{"error":.*)\n?$/.exec(await content.slice(-tailBytes).text()) ?? []
  if (failure === undefined) return content
  throw new Error(`Nothing was saved. ${(JSON.parse(failure) as { readonly message: string }).message}`)
}
