/** The settings that `samsa http` passes to the web UI. */
import type { ConsoleSettings } from '../http/types.ts'

const encoded = typeof document === 'undefined' ? undefined : document.body.dataset['console']

/** Undefined if a node serves the web UI. */
export const consoleSettings =
  encoded === undefined ? undefined : (JSON.parse(decodeURIComponent(encoded)) as ConsoleSettings)

const profilePath = consoleSettings?.current.path ?? ''
const scriptFolder = typeof document === 'undefined' ? '' : import.meta.url.replace(/^\w+:\/\/[^/]*|\/[^/]*$/g, '')

/** The path under which a reverse proxy serves the web UI, or the empty string. */
export const rootPath: string = scriptFolder.slice(
  0,
  scriptFolder.endsWith(profilePath) ? scriptFolder.length - profilePath.length : undefined,
)

/** The prefix of all requests. It names the profile, so an old tab cannot reach another cluster on the same port. */
export const clusterPath: string = rootPath + profilePath

/** Whether the server rejects changes, so that their controls are hidden. */
export const isReadOnly: boolean = consoleSettings?.current.readOnly === true

/** The end of a suggested command, without which that command might use another cluster. */
export const profileFlag: string = profilePath === '' ? '' : ` --profile ${consoleSettings?.current.name}`
