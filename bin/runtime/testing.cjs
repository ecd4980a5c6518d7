/** `require('samsa/testing')` */
'use strict'

module.exports = require('./load.cjs')('../../dist/testing/cached.js')
