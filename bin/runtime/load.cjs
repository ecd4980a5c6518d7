/**
 * Loads an ES module of the build from CommonJS. Jest replaces `require` with a version that cannot load ES modules, so
 * this file calls `_load`, which Node.js itself uses.
 */
'use strict'

const { _load } = require('module')
const { join } = require('path')
const { refusal } = require('./node-version.cjs')

module.exports = (path) => {
  if (refusal !== undefined) throw new Error(refusal)
  return _load(join(__dirname, path))
}
