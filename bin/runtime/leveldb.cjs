/**
 * Loads the LevelDB binary for this platform. `classic-level` has an install script, which package managers block or
 * warn about, so the build includes its prebuilt binaries. The package is only needed on other platforms.
 */
'use strict'

const { join } = require('path')

function load() {
  try {
    return require('node-gyp-build')(join(__dirname, '../../dist/leveldb'))
  } catch (error) {
    try {
      return require('classic-level/binding.js')
    } catch {
      error.message =
        `Samsa has no LevelDB for this system (${process.platform}, ${process.arch}): ${error.message.trim()}\n` +
        '  Install a C++ compiler and Python, and run "npm install classic-level@3" to build it.'
      // The error is thrown only when a database is opened, because in-memory clusters do not need LevelDB.
      return {
        db_init() {
          throw error
        },
      }
    }
  }
}

module.exports = load()
