#!/usr/bin/env node
/** The command `samsa`. It runs the build, and says what is missing without one or in an old Node.js. */
'use strict'

const { existsSync } = require('fs')
const { dirname, join } = require('path')
const { refusal } = require('./node-version.cjs')

const root = dirname(__dirname)

function refuse(message) {
  process.stderr.write(`samsa: ${message}\n`)
  process.exitCode = 1
}

if (refusal !== undefined) refuse(refusal)
else if (!existsSync(join(root, 'dist/bin/samsa.js')))
  refuse(`Samsa is not built yet.\n  Run "npm ci" in ${root} first.`)
else require('../dist/bin/samsa.js')
