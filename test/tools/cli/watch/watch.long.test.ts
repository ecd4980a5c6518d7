/** Drives `samsa watch` in a real pseudo-terminal through a kill, a lost quorum and the recovery. */
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import t from 'tap'
import { assertExcludes, assertMatch, containing } from '../../../support/assertions.ts'
import { runChild, startChild } from '../../../support/children.ts'
import { commandsWith } from '../../../support/commands.ts'
import { patientDetectors, setOptions } from '../../../support/failure-detectors.ts'
import { program, removeClusterFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until, within } from '../../../support/waiting.ts'

t.setTimeout(600_000)
const needsScript = { skip: process.platform !== 'linux' && 'needs util-linux' }
const folder = await temporaryFolder()
const env = { SAMSA_BOOTSTRAP: '', SAMSA_DIR: join(folder, 'c'), TERM: 'xterm', NO_COLOR: '1' }
const { output } = commandsWith(() => ({ env }))
t.teardown(() => removeClusterFolder(folder))
await output(
  `up --port 0 --timeout 120 ${setOptions({ ...patientDetectors, 'controller.quorum.fetch.timeout.ms': '3000' })}`,
)
await output('topic create orders -p 30')

async function open(t, columns: number, rows: number) {
  const command = `tty; stty cols ${columns} rows ${rows}; "${process.execPath}" "${program}" watch; echo "exit $?"; stty -a`
  const child = await startChild('script', ['-qec', command, '/dev/null'], { env: { ...process.env, ...env } })
  t.teardown(() => void child.process.kill())
  /** Each frame starts in the top left corner, and ends by clearing the rest of the screen. */
  const frames = () =>
    Array.from(child.stdout().matchAll(/\x1b\[H(.*?)\x1b\[J/gs), ([, frame]) =>
      stripVTControlCharacters(frame).replaceAll('\r', ''),
    )
  return {
    frames,
    resize: (size: string) => runChild('stty', ['-F', /^\S+/.exec(child.stdout())[0], ...size.split(' ')]),
    close: () => child.process.kill('SIGKILL'),
    press: (keys: string) => child.process.stdin.write(keys),
    shows: (...patterns: RegExp[]) =>
      until(
        `the screen shows ${patterns}`,
        () => patterns.every((pattern) => pattern.test(frames().at(-1))) && frames().at(-1),
        120_000,
      ),
    /** Returns the output after the terminal has been restored. */
    ended: () =>
      within('the end of the command', child.ended).then(() => child.stdout().split('\x1b[?25h\x1b[?1049l')[1]),
  }
}

t.test('the view follows a kill, a lost quorum and the recovery, and no record is lost', needsScript, async (t) => {
  const { frames, press, shows, ended } = await open(t, 80, 24)
  const [, killed] = /^> (\d)/m.exec(await shows(/^HEALTHY/, /^> \d/m))
  press('l')
  await shows(/Load: [1-9][\d,]* records acknowledged/)
  press('k')
  await shows(
    new RegExp(`samsa chaos kill ${killed}`),
    new RegExp(`^> ${killed} +dead`, 'm'),
    /^orders\/0 .*under-replicated/m,
  )
  t.ok(frames().some((frame) => frame.includes(`Node ${killed} was fenced`)))
  const paused = (Number(killed) % 3) + 1
  press('\x1b[Bp')
  await shows(/^OUTAGE +No active controller/, new RegExp(`^> ${paused} +paused`, 'm'), /LAST KNOWN/)
  press('r')
  await shows(/^DEGRADED +Controller/, new RegExp(`samsa chaos resume ${paused}`))
  press('\x1b[Ar')
  await shows(/^HEALTHY/, new RegExp(`samsa chaos start ${killed}`))
  press('i')
  await shows(new RegExp(`^> ${killed} .*isolated`, 'm'))
  press('q')
  const rest = await ended()
  assertMatch(t, rest, /Load: [\d,]+ records acknowledged, 0 lost, longest pause/)
  for (const text of [`Faults remain: node ${killed} (isolated).`, 'exit 0', ' icanon ', ' echo '])
    assertMatch(t, rest, containing(text))
  const lines = frames().map((frame) => frame.split('\n'))
  t.strictSame(
    lines.filter((frame) => frame.length > 24 || frame.some(({ length }) => length > 80)),
    [],
  )
  await output('chaos heal --all')
  await output('wait healthy --timeout 120')
  // On a busy machine, the deletion may time out behind the isolation. The command then names the topic.
  if (!rest.includes('Topics of the load remain')) assertExcludes(t, await output('topic list'), 'samsa-watch')
})

t.test('a name cannot operate a small terminal, and Ctrl-C restores it', needsScript, async (t) => {
  await output('quota set user evil\x1b[2J\u202ename write 1MB')
  const { frames, press, shows, ended } = await open(t, 60, 20)
  await shows(/evil\\u001b\[2J\\u202Ename/)
  press('\x03')
  assertMatch(t, await ended(), containing('exit 130'))
  t.ok(frames().every((frame) => frame.split('\n').length <= 20))
})

t.test('the view fills the terminal after each resize', needsScript, async (t) => {
  const { frames, resize, press, shows, ended } = await open(t, 80, 24)
  await shows(/^HEALTHY/)
  for (const [columns, rows] of [
    [132, 50],
    [20, 5],
    [80, 24],
  ]) {
    await resize(`cols ${columns} rows ${rows}`)
    const lines = () => frames().at(-1).trimEnd().split('\n')
    await until(`${rows} rows`, () => lines().length === rows - 1 && lines().every(({ length }) => length <= columns))
  }
  press('q')
  assertMatch(t, await ended(), containing('exit 0'))
})

t.test('a closed terminal ends the load, and deletes its topic', needsScript, async (t) => {
  const { press, shows, close } = await open(t, 80, 24)
  await shows(/^HEALTHY/)
  press('l')
  const [topic] = /samsa-watch-\d+/.exec(await shows(/Load: [1-9]/, /Writing to topic/))
  assertMatch(t, await output('topic list'), containing(topic))
  close()
  await until('the topic is deleted', async () => !(await output('topic list')).includes(topic), 120_000)
})

t.test('without a terminal, the command follows the events', async (t) => {
  const child = await startChild(process.execPath, [program, 'watch'], { env: { ...process.env, ...env } })
  t.teardown(() => void child.process.kill())
  await output('topic create piped')
  await until('the event', () => child.stdout().includes('Topic piped was created'), 120_000)
  assertExcludes(t, child.stdout(), '\x1b')
})
