/**
 * Loads the records of a list: the newest records followed by new arrivals, records from a position, or search results.
 */
import { useEffect, useState } from 'preact/hooks'
import type { RecordJson } from '../../../client/consumer/record-json.ts'
import { readEvents, type StreamListener, StreamRejection } from '../live/event-stream.ts'
import { store } from '../store.ts'
import { count } from '../parts/text.ts'
import { type Listed, statusOf } from './list-status.ts'
import { decodingOf } from './proto-files.ts'

/** A record in a list. `cut` holds the original length of a key or value that was truncated. */
export interface ListedRecord extends RecordJson {
  readonly cut?: { readonly key?: number; readonly value?: number }
}

/** The query of a record list. */
export interface RecordQuery {
  readonly topic: string
  readonly partition: string
  /** The start time or offset. If it is empty, the newest records are shown. */
  readonly from: string
  /** The time or offset before which the records end, or an empty string. */
  readonly until: string
  readonly search: string
  readonly where: string
  readonly follows: boolean
}

/** The current state of a record list. */
export interface RecordList {
  readonly records: readonly ListedRecord[]
  /** A message with the progress of a search, or the reason why the list is empty. */
  readonly status: string
  readonly problem: string
  /** Loads the next page. Undefined if there is none. */
  readonly more: (() => void) | undefined
  /** Whether a node has responded. */
  readonly isRead: boolean
}

const nothing: RecordList = { records: [], status: '', problem: '', more: undefined, isRead: false }

interface Page extends Listed {
  readonly records: readonly ListedRecord[]
  readonly more: boolean
  readonly older: string
  readonly newer: string
}

/** The data of a `progress` or `end` event. */
interface SearchProgress extends Partial<Pick<Listed, 'silent'>> {
  readonly read: number
  readonly found: number
  readonly total: number
  readonly done: boolean
  readonly hint?: string
  /** The cursor after the newest record that was searched. */
  readonly newer?: string
}

/** The maximum number of records kept while tailing. */
const keptRecords = 500
const pageSize = '100'
/** The number of bytes to which keys and values are truncated in a list. */
const cut = '2000'
const retryMs = 1000
/** After this time without a response, the list shows that it is waiting. */
const slowResponseMs = 1000

/** Loads and updates one record list. */
class Reading {
  readonly #criteria: RecordQuery
  readonly #onChange: (list: RecordList) => void
  readonly #ended = new AbortController()
  #state = nothing
  #isScheduled = false
  #decoding: Readonly<Record<string, string>> = {}
  /** The result of the search through the existing records, to which the counts of new records are added. */
  #searched: SearchProgress | undefined

  constructor(criteria: RecordQuery, onChange: (list: RecordList) => void) {
    this.#criteria = criteria
    this.#onChange = onChange
    void this.#start()
  }

  async #start(): Promise<void> {
    const { topic, search, where } = this.#criteria
    try {
      this.#decoding = await decodingOf(topic)
    } catch (error) {
      this.#show({ problem: error instanceof Error ? error.message : String(error) })
      return this.#retry(() => this.#start())
    }
    return search !== '' || where !== '' ? this.#search() : this.#list()
  }

  end(): void {
    this.#ended.abort()
  }

  #show(change: Partial<RecordList>): void {
    this.#state = { ...this.#state, ...change }
    if (this.#isScheduled || this.#ended.signal.aborted) return
    this.#isScheduled = true
    requestAnimationFrame(() => {
      this.#isScheduled = false
      if (!this.#ended.signal.aborted) this.#onChange(this.#state)
    })
  }

  #pathOf(base: string, parameters: Readonly<Record<string, string>>, resource = 'records'): string {
    const { topic, partition, until } = this.#criteria
    const query = new URLSearchParams({
      ...parameters,
      cut,
      ...this.#decoding,
      ...(until === '' ? {} : { until }),
      ...(partition === '' ? {} : { partition }),
    })
    return `${base}/topics/${encodeURIComponent(topic)}/${resource}?${query.toString()}`
  }

  async #load(parameters: Readonly<Record<string, string>>): Promise<Page | undefined> {
    const late = setTimeout(() => this.#show({ status: 'Waiting for a response …' }), slowResponseMs)
    try {
      const path = this.#pathOf('/api', { ...parameters, limit: pageSize })
      return await store.connection?.request<Page>('GET', path)
    } catch (error) {
      this.#show({ status: '', problem: error instanceof Error ? error.message : String(error) })
      return undefined
    } finally {
      clearTimeout(late)
    }
  }

  async #list(): Promise<void> {
    const { from, follows } = this.#criteria
    const page = await this.#load(from === '' ? {} : { from })
    if (this.#ended.signal.aborted) return
    if (page === undefined) return this.#retry(() => this.#list())
    const { records, silent } = page
    const isEmptyRange = this.#criteria.until !== '' && records.length + silent.length === 0
    const status = isEmptyRange ? 'There are no records in this range.' : statusOf(page, from)
    this.#show({ records, problem: '', status, more: this.#moreOf(page), isRead: true })
    if (silent.length > 0) return this.#retry(() => this.#list())
    if (from === '' && follows) await this.#follow({ after: page.newer })
  }

  #retry(action: () => Promise<void>): void {
    setTimeout(() => void (this.#ended.signal.aborted || action()), retryMs)
  }

  #moreOf({ more, older, newer }: Page): (() => void) | undefined {
    if (!more) return undefined
    const next = this.#criteria.from === '' ? { before: older } : { after: newer }
    return () => {
      this.#show({ more: undefined })
      void this.#load(next).then((page) => {
        if (page !== undefined)
          this.#show({
            records: [...this.#state.records, ...page.records],
            status: page.silent.length > 0 ? statusOf(page, '') : '',
            more: this.#moreOf(page),
          })
      })
    }
  }

  async #search(): Promise<void> {
    const { from, search, where, follows } = this.#criteria
    this.#show({ status: 'Searching …' })
    const filter = { ...(search === '' ? {} : { search }), ...(where === '' ? {} : { where }) }
    if (from !== '') return this.#follow({ ...filter, from, ...(follows ? {} : { until: 'end' }) })
    const result = await this.#searchNewestFirst(filter)
    this.#searched = result
    if (result?.newer !== undefined && follows) await this.#follow({ ...filter, after: result.newer })
  }

  /** Searches the existing records. A search cannot be resumed, so it restarts if the node fails. */
  async #searchNewestFirst(filter: Readonly<Record<string, string>>): Promise<SearchProgress | undefined> {
    let result: SearchProgress | undefined
    const onEvent = (name: string, data: string): void => {
      this.#onEvent(name, data, !this.#criteria.follows)
      if (name === 'end') result = JSON.parse(data) as SearchProgress
    }
    while (!this.#ended.signal.aborted) {
      this.#state = { ...this.#state, records: [], isRead: false }
      const isAccepted = await this.#readStream(this.#pathOf('/api', filter, 'search'), onEvent)
      if (result !== undefined || !isAccepted) break
      await new Promise((resolve) => setTimeout(resolve, retryMs))
    }
    return result
  }

  /** Reads a stream to its end. Returns false if the request was rejected, so that a retry would fail too. */
  async #readStream(path: string, onEvent: StreamListener['onEvent']): Promise<boolean> {
    const { connection } = store
    let isTooExpensive = false
    try {
      const listener: StreamListener = {
        onOpen: () => this.#show({ problem: '' }),
        onEvent: (name, data, id) => {
          isTooExpensive = name === 'failure' && data.startsWith('{"error":"LIMIT_EXCEEDED"')
          onEvent(name, data, id)
        },
      }
      await readEvents(connection?.address(path) ?? path, connection?.headers ?? {}, this.#ended.signal, listener)
    } catch (error) {
      const rejection = error instanceof StreamRejection ? error : undefined
      this.#show({ problem: rejection?.message ?? 'The node is not responding.' })
      if (rejection === undefined || rejection.status >= 500) return true
      this.#show({ status: '' })
      return false
    }
    if (isTooExpensive) this.#show({ status: '' })
    return !isTooExpensive
  }

  #onEvent(name: string, data: string, isEnding: boolean): void {
    if (name === 'message') this.#add(JSON.parse(data) as ListedRecord)
    else if (name === 'failure') this.#show({ problem: (JSON.parse(data) as { readonly message: string }).message })
    else if (this.#criteria.search !== '' || this.#criteria.where !== '')
      this.#showProgress(JSON.parse(data) as SearchProgress, isEnding)
  }

  /** Adds records as they arrive. If the node fails, the stream resumes on another node from the last event id. */
  async #follow(parameters: Readonly<Record<string, string>>): Promise<void> {
    const { signal } = this.#ended
    let id = ''
    let isOver = false
    while (!signal.aborted && !isOver) {
      const path = this.#pathOf('', id === '' ? parameters : { ...parameters, after: id })
      const onEvent = (name: string, data: string, eventId: string): void => {
        if (eventId !== '' && eventId !== 'end') id = eventId
        this.#onEvent(name, data, 'until' in parameters)
        if (name === 'end') isOver = true
      }
      if (!(await this.#readStream(path, onEvent))) return
      if (!isOver) await new Promise((resolve) => setTimeout(resolve, retryMs))
    }
  }

  #add(record: ListedRecord): void {
    const [newest] = this.#state.records
    const oldest = this.#state.records.at(-1)
    if (this.#state.records.length >= keptRecords && record.timestamp < (oldest?.timestamp ?? 0)) return
    const records =
      newest === undefined || record.timestamp >= newest.timestamp
        ? [record, ...this.#state.records]
        : [record, ...this.#state.records].sort((a, b) => b.timestamp - a.timestamp || b.offset - a.offset)
    this.#show({ records: records.slice(0, Math.max(keptRecords, this.#state.records.length)), isRead: true })
    if (newest === undefined && this.#criteria.search === '' && this.#criteria.where === '') this.#show({ status: '' })
  }

  #showProgress(progress: SearchProgress, isEnding: boolean): void {
    const before = this.#searched
    const [read, found] = [progress.read + (before?.read ?? 0), progress.found + (before?.found ?? 0)]
    const total = progress.total + (before?.read ?? 0)
    const { done } = progress
    const { silent = [] } = before ?? progress
    const hint =
      silent.length > 0
        ? `the leader of partition ${silent.map(({ partition }) => partition).join(', ')} did not respond`
        : (before === undefined || (before.found === 0 && found > 0) ? progress : before).hint
    const after = done ? (isEnding ? '' : '; new matches appear here') : ` of up to ${count(Math.max(total, read))} …`
    const listed = Math.max(keptRecords, this.#state.records.length)
    const some = found > listed ? ` (the newest ${count(listed)} are listed)` : ''
    const text = `${count(found)} found${some} in ${count(read)}${done ? ' records' : ''}${after}`
    this.#show({ status: hint === undefined ? text : `${text}: ${hint}`, isRead: done || this.#state.isRead })
  }
}

/**
 * Loads records while the component is mounted, and reloads them after a failover. The old records stay visible until
 * the new node responds.
 */
export function useRecords(criteria: RecordQuery, version: number): RecordList {
  const queryKey = JSON.stringify([criteria, version])
  const [list, setList] = useState({ ...nothing, queryKey })
  useEffect(() => {
    const reading = new Reading(criteria, (next) =>
      setList((before) => ({
        ...next,
        ...(next.isRead || before.queryKey !== queryKey ? {} : { records: before.records }),
        queryKey,
      })),
    )
    return () => reading.end()
  }, [queryKey, store.connection?.address('')])
  return list.queryKey === queryKey ? list : nothing
}
