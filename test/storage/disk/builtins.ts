/** Replaces functions of Node's built-in modules for the duration of a test. */
import { syncBuiltinESMExports } from 'node:module'
import type { Test } from 'tap'

/** Replaces the functions of `module` with those that `replace` returns. `replace` gets the original functions. */
export function replaceBuiltins<T extends object>(t: Test, module: T, replace: (real: T) => object): void {
  const replacements = replace({ ...module })
  const originals = Object.fromEntries(Object.keys(replacements).map((name) => [name, module[name as keyof T]]))
  const install = (functions: object): void => {
    Object.assign(module, functions)
    syncBuiltinESMExports()
  }
  install(replacements)
  t.teardown(() => install(originals))
}
