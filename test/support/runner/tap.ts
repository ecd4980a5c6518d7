/** Replaces the package `tap` in the built tests, so that files in a shared process each have their own root test. */
import root, { type Test } from 'tap'

// oxlint-disable-next-line import/no-mutable-exports -- Each test file must see its own root test.
let current: Test = root

// A file may extend the runner's timeout but not shorten it, because only the runner knows the file's share of the CPU.
const runnerTimeoutMs = Number(process.env['TAP_TIMEOUT'] ?? 0) * 1000
const setOwnTimeout = root.setTimeout.bind(root)
root.setTimeout = (ms: number) => setOwnTimeout(ms === 0 ? 0 : Math.max(ms, runnerTimeoutMs))

/** Makes `next` the default export for the files that are imported next. */
export function setRoot(next: Test): void {
  current = next
}

export const test = (...args) => current.test(...args)

export { current as default }
