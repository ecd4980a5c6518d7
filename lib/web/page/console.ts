/** The settings that `samsa http` passes to the web UI. */
import type { ConsoleSettings } from '../http/types.ts'

const encoded = typeof document === 'undefined' ? undefined : document.body.dataset['console']

/** Undefined if a node serves the web UI. */
export const consoleSettings =
  encoded === undefined ? undefined : (JSON.parse(decodeURIComponent(encoded)) as ConsoleSettings)

/** The prefix of all requests. It names the profile, so an old tab cannot reach another cluster on the same port. */
export const clusterPath: string = consoleSettings?.current.path ?? ''

/** Whether the server rejects changes, so that their controls are hidden. */
export const isReadOnly: boolean = consoleSettings?.current.readOnly === true

/** The end of a suggested command, without which that command might use another cluster. */
export const profileFlag: string = clusterPath === '' ? '' : ` --profile ${consoleSettings?.current.name}`
