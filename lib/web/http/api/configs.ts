/** `/api/configs`: describes and alters the configs of topics, groups and brokers. */
import { Hono } from 'hono'
import * as v from 'valibot'
import { alterConfigs, type ConfigResource, describeConfigs } from '../../../client/admin/configs.ts'
import { plainConfigs } from '../../../common/config-value.ts'
import { HttpFailure } from '../failure.ts'
import { body } from '../input.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'

const changes = v.record(v.string(), v.nullable(v.string()))

/** Creates the config routes. The broker name `default` addresses the cluster-wide defaults. */
export function configRoutes(kafka: Kafka): Hono {
  const routes = new Hono()
  routes.get('/configs/:type/:name', async (context) => {
    const resource = parseResource(context.req.param())
    return context.json({ configs: await describeConfigs(kafka.cluster, resource, timeoutMs) })
  })
  routes.patch('/configs/:type/:name', async (context) => {
    const resource = parseResource(context.req.param())
    const entries = Object.entries(plainConfigs(await body(context, changes))).map(([name, value]) => ({ name, value }))
    await alterConfigs(kafka.cluster, resource, entries, timeoutMs)
    return context.json({ configs: await describeConfigs(kafka.cluster, resource, timeoutMs) })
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
