/**
 * The package.json of a package lacks what only a clone needs; otherwise package managers warn about its scripts.
 * `npm pack` and `npm publish` run `strip` before they read it, and `restore` after that.
 */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'

const original = 'node_modules/.cache/package.json'
const forClones = ['scripts', 'devDependencies', 'buildDependencies', 'allowScripts']

function strip() {
  const text = readFileSync('package.json', 'utf8')
  mkdirSync(dirname(original), { recursive: true })
  writeFileSync(original, text)
  const fields = Object.entries(JSON.parse(text)).filter(([name]) => !forClones.includes(name))
  writeFileSync('package.json', `${JSON.stringify(Object.fromEntries(fields), null, 2)}\n`)
}

const command = process.argv[2]
if (command === 'strip') strip()
if (command === 'restore') renameSync(original, 'package.json')
