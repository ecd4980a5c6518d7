/** Many test records have old timestamps, and a node's first retention check would delete them after 30 seconds. */

/** Adds unlimited retention to the configs of a node, unless they configure retention. */
export function keepingRecords<Value>(configs: Readonly<Record<string, Value>> = {}): Record<string, Value | string> {
  const isAboutRetention = Object.keys(configs).some((name) => name.startsWith('log.retention.'))
  return isAboutRetention ? configs : { 'log.retention.ms': '-1', ...configs }
}
