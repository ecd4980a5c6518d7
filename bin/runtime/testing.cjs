/** `require('samsa/testing')` */
'use strict'

module.exports = require('./load.cjs')('../../dist/tools/testing/index.js')
