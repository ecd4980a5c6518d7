/** The records of a topic. The query is stored in the URL, so that it can be shared. */
import { useMemo, useState } from 'preact/hooks'
import type { RecordJson } from '../../../client/consumer/record-json.ts'
import { Badge } from '../parts/badge.tsx'
import { type Column, Table } from '../parts/table.tsx'
import { count, formatNames, shortMoment, utc } from '../parts/text.ts'
import { linkWith, useRoute } from '../route.ts'
import { useStore } from '../store.ts'
import { ColumnChoice, useColumns } from './columns.tsx'
import { DownloadButton } from './download-button.tsx'
import { highlighted } from './json-tree.tsx'
import { type RecordPosition, RecordDetails, useRecord } from './record-details.tsx'
import { RecordForm } from './record-form.tsx'
import { QueryForm } from './query-form.tsx'
import { startText } from './start-text.ts'
import { type ListedRecord, useRecords, type RecordQuery } from './use-records.ts'
import { fieldText, lineOf } from './values.ts'
import { isReadOnly } from '../console.ts'
import { ProtoChoice } from './proto-choice.tsx'

interface RecordsProps {
  readonly topic: string
  /** The topic's partition count. */
  readonly partitions: number
  readonly onSent: () => void
}

/** The record browser. */
export function Records({ topic, partitions, onSent }: RecordsProps) {
  // Re-render when the web UI fails over to another node.
  useStore()
  const { query } = useRoute()
  const criteria = criteriaOf(topic, query)
  const [protoVersion, setProtoVersion] = useState(0)
  const { records, status, problem, more } = useRecords(criteria, protoVersion)
  const [columns, setColumns] = useColumns(topic)
  const position = parsePosition(query.get('at') ?? '')
  const index = records.findIndex((row) => row.partition === position?.partition && row.offset === position.offset)
  const selected = useRecord(topic, position, records[index])
  const [sending, setSending] = useState<{ readonly again: RecordJson | undefined }>()
  const go = (to: RecordPosition | undefined): void => {
    location.hash = linkWith({ at: to === undefined ? '' : `${to.partition}/${to.offset}` })
  }
  const neighbour = (step: 1 | -1): RecordPosition | undefined =>
    position === undefined
      ? undefined
      : index < 0
        ? { ...position, offset: position.offset - step }
        : records[index + step]
  const isForward = criteria.from !== '' && criteria.search === '' && criteria.where === ''
  const send = !isReadOnly && (
    <button type="button" class="primary" onClick={() => setSending({ again: undefined })}>
      Send a record
    </button>
  )
  return (
    <>
      <QueryForm criteria={criteria} query={query} partitions={partitions} action={send}>
        <ColumnChoice records={records} fields={columns} choose={setColumns} />
        <ProtoChoice topic={topic} version={protoVersion} onChange={() => setProtoVersion(protoVersion + 1)} />
        <DownloadButton criteria={criteria} />
      </QueryForm>
      {problem !== '' && (
        <p class="problem" role="alert">
          {problem}
        </p>
      )}
      {sending !== undefined && position === undefined && (
        <RecordForm topic={topic} again={sending.again} onSent={onSent} close={() => setSending(undefined)} />
      )}
      <p class="quiet list-status" role="status">
        {status}
      </p>
      {records.length > 0 && <RecordTable records={records} columns={columns} />}
      {more !== undefined && (
        <p>
          <button type="button" onClick={more}>
            {isForward ? 'Newer records' : 'Older records'}
          </button>
        </p>
      )}
      {position !== undefined && (
        <RecordDetails
          {...{ record: selected.record, problem: selected.problem, go }}
          newer={neighbour(isForward && index >= 0 ? 1 : -1)}
          older={neighbour(isForward && index >= 0 ? -1 : 1)}
          again={() => {
            setSending({ again: selected.record })
            go(undefined)
          }}
        />
      )}
    </>
  )
}

function criteriaOf(topic: string, query: URLSearchParams): RecordQuery {
  const param = (name: string): string => query.get(name) ?? ''
  return {
    topic,
    partition: param('partition'),
    from: startText(param('from'), Date.now()),
    until: startText(param('until'), Date.now()),
    search: param('search'),
    where: param('where'),
    follows: param('follow') !== 'no' && param('until') === '',
  }
}

/** Parses a record position such as "3/751". */
function parsePosition(text: string): RecordPosition | undefined {
  const [, partition, offset] = /^(\d+)\/(\d+)$/.exec(text) ?? []
  return partition === undefined ? undefined : { partition: Number(partition), offset: Number(offset) }
}

function RecordTable({
  records,
  columns,
}: {
  readonly records: readonly ListedRecord[]
  readonly columns: readonly string[]
}) {
  return (
    <Table
      label="Records"
      kind="records"
      rows={records}
      keyOf={({ partition, offset }) => `${partition}/${offset}`}
      columns={[
        { title: 'Partition', isNumber: true, cell: (record) => record.partition },
        {
          title: 'Offset',
          isNumber: true,
          cell: ({ partition, offset }) => (
            <a href={linkWith({ at: `${partition}/${offset}` })} title="Show the whole record">
              {count(offset)}
            </a>
          ),
        },
        {
          title: 'Time',
          cell: ({ timestamp }) => <time title={utc(timestamp)}>{timestamp < 0 ? '–' : shortMoment(timestamp)}</time>,
        },
        {
          title: 'Key',
          cell: ({ key, decodedKey }) => <code class="line key">{lineOf(decodedKey?.text ?? key)}</code>,
        },
        ...(records.some(({ decodedValue }) => decodedValue !== undefined) ? [encodingColumn] : []),
        ...columns.map((name) => ({
          title: name,
          cell: ({ value, decodedValue }: ListedRecord) => (
            <code class="line key">
              {fieldText(decodedValue?.text ?? (typeof value === 'string' ? value : ''), name)}
            </code>
          ),
        })),
        {
          title: 'Value',
          isWide: true,
          cell: ({ value, decodedValue }) => <Value text={lineOf(decodedValue?.text ?? value)} />,
        },
      ]}
    />
  )
}

/**
 * The column that shows whether a value is encoded with a schema. Plain JSON looks the same as a decoded value, but a
 * consumer that expects a schema cannot read it.
 */
const encodingColumn: Column<ListedRecord> = {
  title: 'Encoding',
  cell: ({ value, decodedValue }) =>
    decodedValue?.schemaType !== undefined
      ? `${formatNames[decodedValue.schemaType]}, schema ${decodedValue.schemaId}`
      : value !== null && <Badge tone="warn">{decodedValue === undefined ? 'no schema' : 'not decoded'}</Badge>,
}

/** More characters than this do not fit into a row, even on a very wide screen. */
const maxShown = 400

function Value({ text }: { readonly text: string }) {
  return useMemo(
    () => <code class="line">{/^\s*[[{]/.test(text) ? highlighted(text.slice(0, maxShown)) : text}</code>,
    [text],
  )
}
