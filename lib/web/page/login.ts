/** Stores the web UI's credentials for clusters with authentication. They last until the tab is closed. */
import { clusterPath } from './console.ts'

/** Each cluster has its own key, so that switching does not send a password to another cluster. */
const key = `samsa-login${clusterPath}`

/** Returns the stored credentials as the value of an Authorization header, or undefined if there are none. */
export function storedLogin(): string | undefined {
  // "samsa user settings admin --for page" prints a URL with the credentials in its fragment.
  const [, given] = /^#login=(.+)$/.exec(location.hash) ?? []
  if (given !== undefined) {
    sessionStorage.setItem(key, `Basic ${decodeURIComponent(given)}`)
    // Remove the credentials from the URL, so that they do not end up in the history or in a bookmark.
    history.replaceState(null, '', location.pathname)
  }
  return sessionStorage.getItem(key) ?? undefined
}

/** Stores credentials, and returns them in the same form as `storedLogin`. */
export function storeLogin(user: string, password: string): string {
  const bytes = new TextEncoder().encode(`${user}:${password}`)
  const login = `Basic ${btoa(String.fromCharCode(...bytes))}`
  sessionStorage.setItem(key, login)
  return login
}
