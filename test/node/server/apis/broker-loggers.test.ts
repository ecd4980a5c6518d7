/** Tests changes of log levels at run time, through BROKER_LOGGER and through `samsa.log.level`. */
import t, { type Test } from 'tap'
import { errorName } from '../../../../lib/common/errors.ts'
import { createLogger } from '../../../../lib/node/start/process/logger.ts'
import { RecentLog } from '../../../../lib/node/start/process/recent-log.ts'
import { describeConfigs } from '../../../../lib/protocol/schemas/32-describe-configs.ts'
import { incrementalAlterConfigs } from '../../../../lib/protocol/schemas/44-incremental-alter-configs.ts'
import { testNode } from '../node.ts'

const loggers = { resourceType: 8, resourceName: '1' }

async function loggingNode(t: Test) {
  const lines: string[] = []
  const logger = await createLogger({
    level: 'info',
    pretty: false,
    destination: { write: (line) => lines.push(line) },
  })
  const audit = logger.child({ name: 'audit' })
  const wire = await (await testNode(t, {}, { logger })).wire()
  return {
    /** A null value deletes the config. */
    async alter(values: Record<string, string | null>, resource = loggers, validateOnly = false) {
      const configs = Object.entries(values).map(([name, value]) => ({
        name,
        value,
        configOperation: Number(value === null),
      }))
      const request = { resources: [{ ...resource, configs }], validateOnly }
      return errorName((await wire.request(incrementalAlterConfigs, 1, request)).responses[0].errorCode)
    },
    async described() {
      const { results } = await wire.request(describeConfigs, 4, {
        resources: [{ ...loggers, configurationKeys: null }],
      })
      return results[0].configs.map(({ name, value }) => `${name}=${value}`)
    },
    /** Returns the most verbose level that the root logger and the audit logger write. */
    written: () =>
      [logger, audit].map((one) =>
        ['debug', 'info', 'warn', 'error'].find((level) => {
          const before = lines.length
          one[level]({}, 'probe')
          return lines.length > before
        }),
      ),
  }
}

t.test('BROKER_LOGGER changes the levels of existing loggers', async (t) => {
  const { alter, described, written } = await loggingNode(t)
  t.strictSame(
    [await described(), written()],
    [
      ['root=INFO', 'audit=INFO'],
      ['info', 'info'],
    ],
  )
  t.equal(await alter({ root: 'DEBUG' }), 'NONE')
  t.strictSame(written(), ['debug', 'debug'])
  t.equal(await alter({ root: 'ERROR', audit: 'INFO' }), 'NONE')
  t.strictSame(
    [await described(), written()],
    [
      ['root=ERROR', 'audit=INFO'],
      ['error', 'info'],
    ],
  )
  await alter({ audit: 'WARN' })
  t.strictSame(written(), ['error', 'warn'])
  t.equal(await alter({ audit: null }), 'NONE')
  t.strictSame(written(), ['error', 'info'])
})

t.test('an invalid or validated change of BROKER_LOGGER changes nothing', async (t) => {
  const { alter, written } = await loggingNode(t)
  t.strictSame(
    [
      await alter({ root: 'DEBUG', audit: 'LOUD' }),
      await alter({ root: 'DEBUG', kafka: 'INFO' }),
      await alter({ root: null }),
      await alter({ root: 'DEBUG' }, { ...loggers, resourceName: '2' }),
      await alter({ root: 'DEBUG' }, { ...loggers, resourceName: '' }),
      await alter({ root: 'DEBUG' }, loggers, true),
    ],
    ['INVALID_CONFIG', 'INVALID_CONFIG', 'INVALID_REQUEST', 'INVALID_REQUEST', 'INVALID_REQUEST', 'NONE'],
  )
  t.strictSame(written(), ['info', 'info'])
})

t.test('samsa.log.level is a dynamic config, and other config changes keep the level of BROKER_LOGGER', async (t) => {
  const { alter, written } = await loggingNode(t)
  const cluster = { resourceType: 4, resourceName: '' }
  await alter({ 'samsa.log.level': 'debug' }, cluster)
  t.strictSame(written(), ['debug', 'debug'])
  await alter({ root: 'WARN' })
  await alter({ 'log.retention.ms': '1000' }, cluster)
  t.strictSame(written(), ['warn', 'info'])
  await alter({ 'samsa.log.level': null }, cluster)
  t.strictSame(written(), ['info', 'info'])
})

t.test('the lines that a node keeps in memory are bounded, and debug lines displace no others', async (t) => {
  const recent = new RecentLog()
  const [warning, debug] = ['{"level":40,"msg":"important"}\n', (n: number) => `{"level":20,"n":${n}}\n`]
  recent.add(warning)
  recent.add(`{"level":30,"msg":"${'x'.repeat(2e6)}"}\n`)
  for (let n = 0; n <= 100_000; n++) recent.add(debug(n))
  const text = recent.text()
  t.strictSame([text.startsWith(warning), text.endsWith(debug(100_000)), text.length < 1e6], [true, true, true])
})
