/** Hash-based routing. For example, `#/topics/orders?partition=3` has the parts ['topics', 'orders'] and a query. */
import { useEffect, useState } from 'preact/hooks'

/** A location in the web UI. */
export interface Route {
  readonly parts: readonly string[]
  readonly query: URLSearchParams
}

function current(): Route {
  const [path = '', query] = location.hash.split(/\?(.*)/s, 2)
  return { parts: path.split('/').slice(1).map(decoded), query: new URLSearchParams(query) }
}

/** Decodes a path segment. A segment with a stray percent sign is returned unchanged. */
function decoded(part: string): string {
  try {
    return decodeURIComponent(part)
  } catch {
    return part
  }
}

/** Returns the current route, and re-renders when it changes. */
export function useRoute(): Route {
  const [route, setRoute] = useState(current)
  useEffect(() => {
    const listener = (): void => setRoute(current())
    addEventListener('hashchange', listener)
    return () => removeEventListener('hashchange', listener)
  }, [])
  return route
}

/** Returns a link to a view. */
export function linkTo(...parts: readonly string[]): string {
  return `#/${parts.map(encodeURIComponent).join('/')}`
}

/** Returns a link to the current view with changed query parameters. An empty value removes its parameter. */
export function linkWith(changes: Readonly<Record<string, string>>): string {
  const { parts, query } = current()
  for (const [name, value] of Object.entries(changes))
    if (value === '') query.delete(name)
    else query.set(name, value)
  return linkTo(...parts) + (query.size === 0 ? '' : `?${query.toString()}`)
}

/** Keeps a string in the URL, so that it survives reloads and back navigation, without adding a history entry. */
export function useQueryParam(name: string): readonly [string, (text: string) => void] {
  const route = useRoute()
  const kept = route.query.get(name) ?? ''
  const [text, setText] = useState(kept)
  useEffect(() => setText(kept), [route])
  const keep = (next: string): void => {
    setText(next)
    history.replaceState(null, '', linkWith({ [name]: next }))
  }
  return [text, keep]
}
