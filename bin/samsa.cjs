#!/usr/bin/env node
/** The `samsa` executable. It runs the build, or reports that the build is missing or Node.js is too old. */
'use strict'

const { existsSync } = require('fs')
const { dirname, join } = require('path')
const { refusal } = require('./runtime/node-version.cjs')

const root = dirname(__dirname)

function refuse(message) {
  process.stderr.write(`samsa: ${message}\n`)
  process.exitCode = 1
}

if (refusal !== undefined) refuse(refusal)
else if (!existsSync(join(root, 'dist/bin/samsa.js')))
  refuse(`Samsa is not built yet.\n  Run "npm ci" in ${root} first.`)
else require('../dist/bin/samsa.js')
