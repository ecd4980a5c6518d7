/** Formats records as Kafka's console consumer does, according to its `--property` settings. */
import { usageFailure } from '../../common/failure.ts'
import type { RecordWriter } from '../shared/record-format.ts'

const parts = ['timestamp', 'partition', 'offset', 'headers', 'key', 'value'] as const
const defaults = { 'key.separator': '\t', 'line.separator': '\n', 'headers.separator': ',', 'null.literal': 'null' }
const supported = [...parts.map((part) => `print.${part}`), ...Object.keys(defaults)]

/** Returns the writer. Throws Failure for a property that it cannot apply. */
export function consoleWriter(properties: readonly (readonly [string, string])[]): RecordWriter {
  for (const [key, value] of properties)
    if (!supported.includes(key) && !value.endsWith('.StringDeserializer'))
      throw usageFailure(`--property ${key} is not supported.`, `Use --format, or ${supported.join(', ')}.`)
  const given: Readonly<Record<string, string>> = { 'print.value': 'true', ...Object.fromEntries(properties) }
  const settings = { ...defaults, ...given }
  const shown = parts.filter((part) => given[`print.${part}`]?.trim().toLowerCase() === 'true')
  const missing = settings['null.literal']
  return (out, _topic, partition, { timestamp, offset, headers, key, value }) => {
    const pairs = headers.map((header) => `${header.key}:${header.value?.toString() ?? missing}`)
    const fields = {
      timestamp: timestamp < 0 ? 'NO_TIMESTAMP' : `CreateTime:${timestamp}`,
      partition: `Partition:${partition}`,
      offset: `Offset:${offset}`,
      headers: pairs.join(settings['headers.separator']) || 'NO_HEADERS',
      key,
      value,
    }
    for (const [index, part] of shown.entries()) {
      const field = fields[part] ?? missing
      if (index > 0) out.text(settings['key.separator'])
      out.write(typeof field === 'string' ? Buffer.from(field) : field)
    }
    return shown.length === 0 || out.text(settings['line.separator'])
  }
}
