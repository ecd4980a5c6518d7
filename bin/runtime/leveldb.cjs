/** Loads the LevelDB binary. Without one, only opening a database fails, because in-memory clusters do not need it. */
'use strict'

try {
  module.exports = require('classic-level/binding.js')
} catch (error) {
  error.message =
    `Samsa has no LevelDB for this system (${process.platform}, ${process.arch}): ${error.message.trim()}\n` +
    '  Install a C++ compiler and Python, and run "npm rebuild classic-level" to build it.'
  module.exports = {
    db_init() {
      throw error
    },
  }
}
