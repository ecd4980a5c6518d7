/** Provides `import()` to the command. A script that was loaded from V8's code cache has no module loader. */
'use strict'

const { createRequire, register, registerHooks } = require('module')
const { pathToFileURL } = require('url')

const parentURL = pathToFileURL(__filename).href

/** A module hook that resolves `samsa` and its subpaths to this installation. */
const resolve = (name, context, next) => next(name, /^samsa($|\/)/.test(name) ? { ...context, parentURL } : context)
let isRegistered = false

function hasOwnSamsa(url) {
  try {
    createRequire(url).resolve('samsa/package.json')
    return true
  } catch {
    return false
  }
}

/** Node.js 26 deprecates `register`, and Node.js 20 has no `registerHooks`. Bun and Deno may lack both. */
function registerResolve() {
  if (registerHooks !== undefined) return registerHooks({ resolve })
  const source = `const parentURL = ${JSON.stringify(parentURL)}; export const resolve = ${resolve.toString()}`
  return register?.(`data:text/javascript,${encodeURIComponent(source)}`)
}

/** A user's ES module may import `samsa` even if its project has not installed the package. */
module.exports = (name) => {
  if (!isRegistered && name.startsWith('file:') && !hasOwnSamsa(name)) {
    registerResolve()
    isRegistered = true
  }
  return import(name)
}
