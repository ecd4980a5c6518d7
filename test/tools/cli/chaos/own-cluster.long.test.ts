/** `samsa chaos run` starts and removes a cluster of its own, and a browser shows its reports. */
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { assertExcludes, assertMatch } from '../../../support/assertions.ts'
import { isRunning } from '../../../support/children.ts'
import { removeFolder } from '../../../support/node-process.ts'
import { accessibilityViolations, findChromium, startChromium } from '../../../web/page/browser.ts'
import { page as manual, scenarioFolder } from './remote-scenes.ts'

t.setTimeout(900_000)
const { cwd, shell, must } = await scenarioFolder()
t.teardown(() => removeFolder(cwd))
const clusters = async () => (await readdir(cwd)).filter((name) => name.startsWith('samsa-chaos-'))
const read = (name) => readFile(join(cwd, name), 'utf8')
const run = 'samsa chaos run --rate 100 --recovery 120'
const verdictOf = async (words) => JSON.parse((await shell(`${run} --json ${words}`)).stdout)

t.test('six nodes in three racks survive the loss of a rack, and leave nothing behind', async (t) => {
  const script = `sh -ec 'samsa chaos kill rack:a --for 2s; samsa up --json >nodes.json' '<img src=x>'`
  const verdict = await verdictOf(`--nodes 6 --racks 3 --report pass.html --junit pass.xml -- ${script}`)
  assertMatch(t, verdict, {
    result: 'passed',
    cluster: 'temporary, 6 nodes in racks a (1, 4), b (2, 5), c (3, 6)',
    repeat: /--nodes 6 --racks a,b,c -- sh/,
  })
  t.strictSame([...new Set(verdict.faults.flatMap(({ nodes }) => nodes))].sort(), [1, 4])
  const { nodes } = JSON.parse(await read('nodes.json'))
  t.strictSame(
    { running: nodes.filter(({ pid }) => isRunning(pid)), folders: await clusters() },
    { running: [], folders: [] },
  )
  assertMatch(t, await read('pass.xml'), /<testsuites tests="1" failures="0" errors="0"/)
})

t.test('the scenario of the manual passes', async (t) => {
  const [command] = manual.match(/^samsa chaos run --temporary.*/m)
  assertMatch(t, await shell(command), { code: 0, stdout: /^Cluster: temporary, 3 nodes, Kafka's timing$[^]*^PASSED/m })
})

t.test('a failed run keeps its stopped cluster, which has the topic', async (t) => {
  const script = `sh -ec 'sleep 1; samsa chaos isolate $SAMSA_CHAOS_LEADER --for 8s'`
  const { stdout, stderr } = await shell(`${run} --json --acks 1 --report loss.html --junit loss.xml -- ${script}`)
  const [{ result, dir, topic }, [start, remove]] = [JSON.parse(stdout), stderr.match(/(?<=")samsa (up|down) [^"]*/g)]
  t.equal(result, 'failed')
  assertMatch(t, await read('loss.xml'), /<failure type="failed" message="Worst anomaly: lost, /)
  assertMatch(t, await must(`${start} --timeout 120`), /is ready after/)
  await must(`samsa topic describe ${topic} --dir ${dir}`).finally(() => must(remove))
})

t.test('a time limit stops a script that hangs, and a failed command replaces an earlier pass', async (t) => {
  const { scenarioFailure } = await verdictOf('--nodes 1 --time-limit 1s -- sleep 1000')
  t.equal(scenarioFailure, '"sleep" was stopped at its time limit of 1.0 s')
  await writeFile(join(cwd, 'old.xml'), await read('pass.xml'))
  t.equal((await shell(`${run} --junit old.xml --time-limit soon -- true`)).code, 2)
  assertMatch(t, await read('old.xml'), /<error type="inconclusive" message="The command has ended without a verdict/)
})

/** This application commits its offsets only every minute, so it repeats its output after a kill. */
const copier = (client) => `
import { Consumer, Producer } from ${JSON.stringify(client)}
const bootstrapServers = process.env.KAFKA_BROKERS
const producer = new Producer({ bootstrapServers })
const options = { bootstrapServers, groupId: 'copier', topics: ['orders'], autoOffsetReset: 'earliest' }
for await (const { key, value } of new Consumer(options)) await producer.send('copies', { key, value })
`

const chromium = findChromium()
t.test(
  'a browser shows a pass, a loss and a duplicate',
  { skip: chromium === undefined && 'needs Chromium' },
  async (t) => {
    await writeFile(join(cwd, 'copier.mjs'), copier(pathToFileURL('dist/client/index.js').href))
    const words = '--in orders --out copies --only after-produce:kill --nodes 1 --start 120 --seconds 600'
    const { code, stdout, stderr } = await shell(`samsa chaos app ${words} --report duplicate.html -- node copier.mjs`)
    t.strictSame([code, /^RED/m.test(stdout)], [1, true], stdout + stderr)
    const browser = await startChromium(chromium)
    t.teardown(() => browser.close())
    const expected = {
      pass: { verdict: /^PASSED/, lane: 'node 4 (a)', span: /node 4 is down$/, failures: [] },
      loss: {
        verdict: /^FAILED\s+Worst anomaly: lost/,
        lane: /^node/,
        span: /became leader|is leader/,
        failures: [/but is missing at the end/],
      },
      duplicate: { verdict: /^FAILED/, lane: 'process 1', span: /then killed$/, failures: [/^doubled/] },
    }
    for (const [name, { verdict, lane, span, failures }] of Object.entries(expected)) {
      const backgrounds = new Set()
      for (const colorScheme of ['light', 'dark']) {
        const [page, label, problems] = [await browser.newPage({ colorScheme }), `${name}, ${colorScheme}`, []]
        page.on('pageerror', (error) => problems.push(error.message))
        page.on('request', (request) => request.isNavigationRequest() || problems.push(request.url()))
        await page.goto(pathToFileURL(join(cwd, `${name}.html`)).href)
        await page.locator('.plot canvas').nth(1).waitFor()
        await page.getByRole('group', { name: lane }).getByTitle(span).first().waitFor()
        assertMatch(t, await page.getByRole('status').innerText(), verdict, label)
        assertMatch(t, (await page.locator('.failures li').allInnerTexts()).slice(0, 1), failures, label)
        assertMatch(t, await page.getByRole('region', { name: 'Run' }).innerText(), /samsa chaos (run|app) /, label)
        assertExcludes(t, await page.content(), '<img')
        t.strictSame([...problems, ...(await accessibilityViolations(page))], [], label)
        backgrounds.add(await page.evaluate('getComputedStyle(document.body).backgroundColor'))
        const { SCREENSHOTS: pictures } = process.env
        if (pictures !== undefined)
          await page.screenshot({ path: join(pictures, `${name}-${colorScheme}.png`), fullPage: true })
        await page.close()
      }
      t.equal(backgrounds.size, 2, `${name} follows the theme`)
    }
  },
)
