/** Provides `import()` to the command. A script that was loaded from V8's code cache has no module loader. */
'use strict'

const { createRequire, register } = require('module')
const { pathToFileURL } = require('url')

/** A module hook that resolves `samsa` and its subpaths to this installation. */
const hook = `
export const resolve = (name, context, next) =>
  next(name, /^samsa($|\\/)/.test(name) ? { ...context, parentURL: ${JSON.stringify(pathToFileURL(__filename))} } : context)
`
let isRegistered = false

function hasOwnSamsa(url) {
  try {
    createRequire(url).resolve('samsa/package.json')
    return true
  } catch {
    return false
  }
}

/** A user's ES module may import `samsa` even if its project has not installed the package. */
module.exports = (name) => {
  if (!isRegistered && name.startsWith('file:') && !hasOwnSamsa(name)) {
    // Bun and Deno may lack module hooks.
    register?.(`data:text/javascript,${encodeURIComponent(hook)}`)
    isRegistered = true
  }
  return import(name)
}
