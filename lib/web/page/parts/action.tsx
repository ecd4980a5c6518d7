/** Hooks for sending requests and tracking their progress and errors. */
import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { RequestError } from '../live/connection.ts'
import { store, useStore } from '../store.ts'

/** Runs a user action. The caller should render `problem`, the error message, next to the button. */
export function useAction(): {
  readonly run: (action: () => Promise<unknown> | undefined) => void
  readonly isBusy: boolean
  readonly problem: ComponentChildren
} {
  const [isBusy, setBusy] = useState(false)
  const [message, setMessage] = useState('')
  const run = (action: () => Promise<unknown> | undefined): void => {
    setBusy(true)
    setMessage('')
    new Promise((resolve) => resolve(action())).then(
      () => setBusy(false),
      (error: unknown) => {
        setBusy(false)
        setMessage(error instanceof Error ? error.message : String(error))
      },
    )
  }
  return {
    run,
    isBusy,
    problem:
      message === '' ? null : (
        <p class="problem" role="alert">
          {message}
        </p>
      ),
  }
}

/** The latest response, and the error message if the latest request failed. */
export interface DataState<T> {
  readonly data?: T
  readonly problem?: string
}

const retryMs = 1000

/**
 * Fetches `path`, and fetches it again when `path` or `version` changes. A new version waits for the request in flight,
 * because a large cluster may respond more slowly than versions change. While no node responds, the request is retried
 * and the last data is kept.
 */
export function useData<T>(path: string, version: unknown = 0): DataState<T> {
  const [{ path: resultPath, ...result }, setResult] = useState<DataState<T> & { readonly path: string }>({ path })
  const newest = useRef(version)
  newest.current = version
  const reading = useRef<{ readonly path: string } | undefined>(undefined)
  const read = async (own: { readonly path: string }): Promise<void> => {
    reading.current = own
    for (;;) {
      const requestedVersion = newest.current
      let isLost = false
      try {
        const data = await store.connection?.request<T>('GET', path)
        if (reading.current === own && data !== undefined) setResult({ path, data })
      } catch (error) {
        const problem = error instanceof Error ? error.message : String(error)
        isLost = error instanceof RequestError && error.error === 'BROKER_NOT_AVAILABLE'
        if (reading.current === own)
          setResult((before) => ({ ...(before.path === path ? before : undefined), path, problem }))
      }
      if (isLost) await new Promise((resolve) => setTimeout(resolve, retryMs))
      if (reading.current !== own) return
      if (!isLost && newest.current === requestedVersion) break
    }
    reading.current = undefined
  }
  useEffect(() => void (reading.current?.path !== path && read({ path })), [path, version])
  useEffect(() => () => void (reading.current = undefined), [])
  return resultPath === path ? result : {}
}

/** Fetches `path` periodically while the tab is visible and receives events, and whenever `version` changes. */
export function usePolled<T>(path: string, intervalMs: number, version: unknown = 0): DataState<T> {
  const { at } = useStore().recording.picture
  return useData<T>(path, JSON.stringify([version, Math.floor(at / intervalMs)]))
}

/** The time after a change at which data is fetched once more, because the node may not have known the change yet. */
const settleMs = 700

/** Returns a version for `useData`, and a function that increases it after the user has changed something. */
export function useReload(): readonly [version: number, reload: () => void] {
  const [version, setVersion] = useState(0)
  const increase = (): void => setVersion((before) => before + 1)
  const reload = (): void => {
    increase()
    setTimeout(increase, settleMs)
  }
  return [version, reload]
}
