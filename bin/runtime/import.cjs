/** Provides `import()` to the command. A script that was loaded from V8's code cache has no module loader. */
'use strict'

module.exports = (name) => import(name)
