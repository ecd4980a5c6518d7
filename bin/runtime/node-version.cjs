/**
 * Exports an error message if Node.js is too old. An old version may not even parse the build, so this file uses only
 * old JavaScript syntax and is not built.
 */
'use strict'

const { engines } = require('../../package.json')

/** The first supported release of each range in `engines`, as [major, minor]. Only the last range is open-ended. */
const minimums = engines.node.match(/\d+\.\d+/g).map((version) => version.split('.').map(Number))
const [major, minor] = process.versions.node.split('.').map(Number)
const needed = minimums.find((minimum) => minimum[0] >= major)

exports.refusal =
  needed !== undefined && (major < needed[0] || minor < needed[1])
    ? `Samsa needs Node.js ${needed.join('.')} or newer; this is ${process.version}.`
    : undefined
