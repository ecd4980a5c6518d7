/** Connector config files, variables, validation and secret redaction. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { checkConfig, parseConnectorFile, resolveVariables } from '../../../lib/tools/connect/config.ts'
import { fileSource } from '../../../lib/tools/connect/connectors/files/source.ts'
import { loggerWithoutSecrets, restoreSecrets, withoutSecrets } from '../../../lib/tools/connect/secrets.ts'
import { settingValues } from '../../../lib/tools/connect/settings.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { assertMatch, assertThrows } from '../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'

const log = { 'connector.class': 'FileStreamSource', file: 'access.log', topic: 'access-log' }

t.test('parses properties files, and JSON files with and without the config wrapper', (t) => {
  const properties = 'name=access\n# a comment\nconnector.class=FileStreamSource\nfile=access.log\ntopic=access-log\n'
  const parsed = [
    ['a/x.properties', properties],
    ['x.json', JSON.stringify({ name: 'access', config: log })],
    ['access.json', JSON.stringify({ ...log, 'tasks.max': 1 })],
  ].map(([path = '', text = '']) => parseConnectorFile(path, text))
  for (const { name, config } of parsed) {
    t.equal(name, 'access')
    assertMatch(t, config, log)
  }
  t.equal(parsed[2]?.config['tasks.max'], '1')
  assertThrows(t, () => parseConnectorFile('x.json', '{\n"a": 1,\n}'), {
    message: 'x.json is not valid JSON: line 2, column 7: remove the comma before "}".',
  })
  const quoted = parseConnectorFile('x.properties', 'connector.class=file-source\nfile=a.log\ntopic="access-log"')
  t.strictSame([...checkConfig(quoted.config, {}).problems.keys()], ['topic'], 'quotes are not part of the syntax')
  assertThrows(t, () => parseConnectorFile('x.json', '{"a":{}}'), /"a" must be a string/)
  t.end()
})

t.test('accepts a tab as the CSV delimiter', (t) => {
  const { config } = parseConnectorFile('x.properties', 'file=x\ntopic=t \ncsv.delimiter=\\t\n')
  assertMatch(t, settingValues(fileSource.settings, new Map(Object.entries(config))), {
    'csv.delimiter': '\t',
    topic: 't',
  })
  t.end()
})

t.test('resolves environment and file variables, and reports missing ones', async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const path = join(folder, 'secrets.properties')
  await writeFile(path, 'password=top secret\n')
  const config = { a: '${env:NAME}:${file:' + path + ':password}', b: '${topic}-${timestamp}' }
  t.strictSame(
    [...resolveVariables(config, { NAME: 'shop' })],
    [
      ['a', 'shop:top secret'],
      ['b', config.b],
    ],
  )
  assertThrows(t, () => resolveVariables(config, {}), /a: the environment variable NAME is not set/)
  assertThrows(t, () => resolveVariables({ a: '${file:/none:x}' }, {}), /cannot read x from \/none/)
})

t.test('reports invalid settings and unknown keys', (t) => {
  assertMatch(t, checkConfig(log, {}), { problems: new Map(), unknown: [] })
  t.strictSame(checkConfig({ ...log, topics: 'x', fiel: 'y', 'config.action.reload': 'none' }, {}).unknown, [
    'topics',
    'fiel',
  ])
  const problems = (config: Readonly<Record<string, string>>): readonly string[] => [
    ...checkConfig(config, {}).problems.values(),
  ]
  t.strictSame(problems({ 'connector.class': 'FileStreamSource', file: 'x' }), [
    'Missing required configuration "topic" which has no default value.',
  ])
  assertMatch(t, problems({ ...log, 'connector.class': 'file-sourc' }), [/did you mean "file-source"/])
  assertMatch(t, problems({ ...log, 'tasks.max': 'many' }), [/tasks\.max: Not a number of type INT/])
  assertMatch(t, problems({ ...log, 'tasks.max': '2000000000' }), [/no more than 1000/])
  assertMatch(t, problems({ 'connector.class': 'FileStreamSink', file: 'x' }), [/one of topics or topics\.regex/])
  assertMatch(t, problems({ ...log, 'value.converter': 'ThriftConverter' }), [/JsonConverter/])
  t.end()
})

t.test('redacts secrets from configs, messages and logs', (t) => {
  const config = {
    'connector.class': 'FileStreamSink',
    'connection.password': 'top secret',
    'connection.url': 'jdbc:postgresql://db/shop?user=a&password=hunter2',
    'api.key': '${env:KEY}',
    headers: 'accept:*/*|Authorization: Bearer xyz',
    file: 'x',
  }
  const shown = withoutSecrets(config, {})
  assertMatch(t, shown, {
    'connection.password': '[hidden]',
    'connection.url': '[hidden]',
    'api.key': '${env:KEY}',
    headers: '[hidden]',
    file: 'x',
  })
  t.strictSame(restoreSecrets(shown, config), config, 'redacted values are restored from the stored config')
  const { removeSecrets } = checkConfig(config, { KEY: 'abcdef' })
  const text = 'login of a with hunter2 failed, top secret, abcdef'
  const cleaned = 'login of a with [hidden] failed, [hidden], [hidden]'
  t.equal(removeSecrets(text), cleaned)
  const logged: object[] = []
  const logger = { ...silentLogger, warn: (fields: object) => void logged.push(fields) }
  loggerWithoutSecrets(logger, removeSecrets).warn({ reason: text, pauseMs: 500 }, 'failed')
  t.strictSame(logged, [{ reason: cleaned, pauseMs: 500 }])
  const { problems } = checkConfig({ ...config, 'tasks.max': '${env:KEY}' }, { KEY: 'abcdef' })
  assertMatch(
    t,
    problems.get('tasks.max'),
    'Invalid value [hidden] for configuration tasks.max: Not a number of type INT',
  )
  t.end()
})
