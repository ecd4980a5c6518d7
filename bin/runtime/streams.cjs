/** `require('samsa/streams')` */
'use strict'

module.exports = require('./load.cjs')('../../dist/tools/streams/index.js')
