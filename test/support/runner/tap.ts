/** Replaces the package `tap` in the built tests, so that files in a shared process each have their own root test. */
import root, { type Test } from 'tap'

// oxlint-disable-next-line import/no-mutable-exports -- Each test file must see its own root test.
let current: Test = root

/** Makes `next` the default export for the files that are imported next. */
export function setRoot(next: Test): void {
  current = next
}

export const test = (...args) => current.test(...args)

export { current as default }
