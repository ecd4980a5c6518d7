/**
 * Exports an error message if Node.js is too old. An old version may not even parse the build, so this file uses only
 * old JavaScript syntax and is not built.
 */
'use strict'

const { engines } = require('../../package.json')

const least = engines.node.replace('>=', '')

function isOlder(version, other) {
  const [major, minor] = version.split('.').map(Number)
  const [otherMajor, otherMinor] = other.split('.').map(Number)
  return major < otherMajor || (major === otherMajor && minor < otherMinor)
}

exports.refusal = isOlder(process.versions.node, least)
  ? `Samsa needs Node.js ${least} or newer; this is ${process.version}.`
  : undefined
