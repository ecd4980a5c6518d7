/** Records `samsa watch` for README.md, while the leader of a real cluster is killed under load. It needs Linux. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { stripVTControlCharacters } from 'node:util'
import { startChild } from '../../../support/children.ts'
import { commandsWith } from '../../../support/commands.ts'
import { program, removeClusterFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'
import { animationOf, type Frame } from './animation.ts'

const [columns, rows] = [96, 22]
const maxBytes = 100_000

const folder = await temporaryFolder()
const env = { SAMSA_BOOTSTRAP: '', SAMSA_DIR: join(folder, 'c'), TERM: 'xterm', NO_COLOR: undefined, FORCE_COLOR: '1' }
const { output } = commandsWith(() => ({ env }))
try {
  await output('up --port 0')
  // The view selects node 1 at first.
  await output('quorum transfer 1')
  const command = `stty cols ${columns} rows ${rows}; "${process.execPath}" "${program}" watch`
  const child = await startChild('script', ['-qec', command, '/dev/null'], { env: { ...process.env, ...env } })
  const screen = () => Array.from(child.stdout().matchAll(/\x1b\[H(.*?)\x1b\[J/gs)).at(-1)?.[1] ?? ''
  const shows = (pattern: RegExp) => until(String(pattern), () => pattern.test(stripVTControlCharacters(screen())))
  const press = async (key: string, expected: RegExp, holdMs: number) => {
    child.process.stdin.write(key)
    await shows(expected)
    await sleep(holdMs)
  }
  await shows(/^HEALTHY +Controller: node 1[^]*^> 1/m)
  await press('l', /Load: [1-9]/, 7000)

  const frames: Frame[] = []
  const began = performance.now()
  const capture = () =>
    frames.push({
      atMs: frames.length === 0 ? 0 : performance.now() - began,
      lines: screen().replaceAll('\x1b[2K', '').split(/\r*\n/),
    })
  capture()
  const camera = setInterval(capture, 200)
  await sleep(2500)
  await press('k', /^DEGRADED +Controller: node [23]/, 4500)
  await press('r', /^HEALTHY/, 4000)
  clearInterval(camera)
  const image = animationOf(frames, Math.round(performance.now() - began), columns)
  child.process.stdin.write('q')
  await child.ended

  const result = /Load: .*/.exec(stripVTControlCharacters(child.stdout().split('\x1b[?1049l')[1] ?? ''))?.[0] ?? ''
  if (!result.includes('acknowledged, 0 lost, longest pause')) throw new Error(`The load has failed: ${result}`)
  if (Buffer.byteLength(image) > maxBytes) throw new Error(`The recording is larger than ${maxBytes} bytes.`)
  await writeFile('docs/watch.svg', image)
  console.log(`Wrote docs/watch.svg. ${result}`)
} finally {
  await removeClusterFolder(folder)
}
