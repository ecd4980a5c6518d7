/** `/api/configs`: describes and alters the configs of topics, groups and brokers. */
import { Hono } from 'hono'
import * as v from 'valibot'
import { alterConfigs, type ConfigEntry, type ConfigResource, describeConfigs } from '../../../client/admin/configs.ts'
import { plainConfigs } from '../../../common/config-value.ts'
import { brokerConfigs } from '../../../config/broker-configs.ts'
import type { ConfigDefinition } from '../../../config/define.ts'
import { topicConfigs } from '../../../config/topic-configs.ts'
import { HttpFailure } from '../failure.ts'
import { body } from '../input.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import type { HttpOptions } from '../types.ts'

/** A config. `noEffect` marks a config that Samsa accepts only for compatibility with Kafka. */
export interface ConfigJson extends ConfigEntry {
  readonly noEffect?: true
}

const definitionsOf: Readonly<Record<string, Readonly<Record<string, ConfigDefinition>>>> = {
  topic: topicConfigs,
  broker: brokerConfigs,
}
const changes = v.record(v.string(), v.nullable(v.string()))

/** Creates the config routes. The broker name `default` addresses the cluster-wide defaults. */
export function configRoutes({ node }: HttpOptions, kafka: Kafka): Hono {
  const routes = new Hono()
  const describe = async (resource: ConfigResource): Promise<{ readonly configs: readonly ConfigJson[] }> => {
    // Under `samsa http`, no config is marked as `noEffect`, because the cluster may be Apache Kafka.
    const definitions = node === undefined ? {} : (definitionsOf[resource.type] ?? {})
    const configs = await describeConfigs(kafka.cluster, resource, timeoutMs)
    const isIgnored = (name: string): boolean => ['none', 'planned'].includes(definitions[name]?.effect ?? '')
    return { configs: configs.map((config) => (isIgnored(config.name) ? { ...config, noEffect: true } : config)) }
  }
  routes.get('/configs/:type/:name', async (context) => {
    const resource = parseResource(context.req.param())
    return context.json(await describe(resource))
  })
  routes.patch('/configs/:type/:name', async (context) => {
    const resource = parseResource(context.req.param())
    const entries = Object.entries(plainConfigs(await body(context, changes))).map(([name, value]) => ({ name, value }))
    await alterConfigs(kafka.cluster, resource, entries, timeoutMs)
    return context.json(await describe(resource))
  })
  return routes
}

function parseResource({ type, name }: { readonly type: string; readonly name: string }): ConfigResource {
  if (type === 'topic' || type === 'group') return { type, name }
  if (type === 'broker' && /^(default|\d{1,10})$/.test(name)) return { type, name: name === 'default' ? '' : name }
  throw new HttpFailure(
    404,
    'NOT_FOUND',
    'Unknown config resource. Use topic/NAME, group/NAME, broker/ID or broker/default.',
  )
}
