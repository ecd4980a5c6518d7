/** `import()` for the program, which cannot use it itself: a script from V8's code cache has no loader of modules. */
'use strict'

module.exports = (name) => import(name)
