/** Downloads all records that match the current query, not only the visible ones. */
import type { Connection } from '../live/connection.ts'
import { download } from '../parts/download.ts'
import { store } from '../store.ts'
import type { RecordQuery } from './use-records.ts'

/** A link that downloads the records as JSON lines. */
export function DownloadLink({ criteria }: { readonly criteria: RecordQuery }) {
  const { connection } = store
  const { topic, partition, search, where, from } = criteria
  const params = Object.entries({ partition, search, where, from: from === '' ? 'beginning' : from, until: 'end' })
  const query = new URLSearchParams(params.filter(([, value]) => value !== ''))
  return (
    <a
      class="button"
      href={connection?.address(`/topics/${encodeURIComponent(topic)}/records?${query.toString()}&decode=true`) ?? ''}
      download={`${topic}.jsonl`}
      title="Downloads all matching records as JSON lines"
      onClick={(event) => {
        if (connection !== undefined && 'authorization' in connection.headers)
          void downloadWithLogin(event, event.currentTarget, connection)
      }}
    >
      Download these records
    </a>
  )
}

/** Downloads with `fetch`, because the browser would not send the web UI's credentials when following the link. */
async function downloadWithLogin(event: MouseEvent, link: HTMLAnchorElement, { headers }: Connection): Promise<void> {
  event.preventDefault()
  const response = await fetch(link.href, { headers, credentials: 'omit' })
  download(await response.blob(), link.download)
}
