/** The routes that need a cluster connection. They run with the permissions of one user, or of the server itself. */
import { Hono } from 'hono'
import { accessRoutes } from './api/access.ts'
import { chaosRoutes } from './api/chaos.ts'
import { clusterRoutes } from './api/cluster.ts'
import { configRoutes } from './api/configs.ts'
import { connectorRoutes } from './api/connectors.ts'
import { groupRoutes } from './api/groups.ts'
import { operationRoutes } from './api/operations.ts'
import { rebalanceRoutes } from './api/rebalance.ts'
import { recordSearchRoutes } from './api/record-search.ts'
import { recordStreamRoutes } from './api/record-stream.ts'
import { recordRoutes } from './api/records.ts'
import { schemaRoutes } from './api/schemas.ts'
import { topicRoutes } from './api/topics.ts'
import { trafficRoutes } from './api/traffic.ts'
import { createApp } from './guard.ts'
import { Kafka } from './kafka.ts'
import { liveRoutes } from './live/routes.ts'
import { Topology } from './live/topology.ts'
import { metricsRoutes } from './metrics/routes.ts'
import type { HttpOptions, HttpDeps } from './types.ts'
import { registryRoutes } from './registry/routes.ts'
import { restConsumerRoutes } from './rest/consumer-routes.ts'
import { restFailureOf } from './rest/failure.ts'
import { plainType } from './rest/formats.ts'
import { Instances } from './rest/instances.ts'
import { restTopicRoutes } from './rest/topic-routes.ts'
import { HealthWatch } from './live/health-watch.ts'
import { onlyReads } from './effects.ts'
import { protoRoutes } from './api/protos.ts'

/** One instance of the API with its own cluster connections. The caller must close it. */
export class Api {
  readonly kafka: Kafka
  readonly app: Hono
  readonly consumers: Instances
  readonly #stopped = new AbortController()

  /** `token` is the secret that clients must present to inject faults. */
  constructor(options: HttpOptions, deps: HttpDeps, token: string) {
    this.kafka = new Kafka(options, deps)
    this.consumers = new Instances(this.kafka, this.#stopped.signal)
    this.app = createRoutes(options, this, this.#stopped.signal, token)
  }

  endStreams(): void {
    this.#stopped.abort()
  }

  /** Ends all open streams and closes the connections to the cluster. */
  close(): void {
    this.endStreams()
    this.kafka.close()
  }
}

function createRoutes(options: HttpOptions, { kafka, consumers }: Api, stopped: AbortSignal, token: string): Hono {
  const app = createApp(options, kafka.deps.logger)
  if (options.console?.current.readOnly === true) app.use(onlyReads(options.console.current))
  if (options.isRegistryOnly === true) return app.route('/', registryRoutes(options, kafka))
  const topology = new Topology(kafka, options.node?.topics)
  const health = new HealthWatch(kafka, topology, options.node?.nodeId, stopped)
  const streams = { stopped, logger: kafka.deps.logger }
  app.route('/', metricsRoutes(options, kafka, topology, health, streams))
  app.route('/', recordStreamRoutes(kafka, streams))
  app.route('/', restApi(kafka, consumers))
  app.route('/api', clusterRoutes(options, kafka, health))
  app.route('/api', topicRoutes(kafka, topology))
  app.route('/api', recordRoutes(kafka, stopped))
  app.route('/api', recordSearchRoutes(kafka, streams))
  app.route('/api', schemaRoutes(kafka))
  app.route('/api', protoRoutes(kafka))
  app.route('/api', groupRoutes(kafka))
  app.route('/api', configRoutes(options, kafka))
  app.route('/api', trafficRoutes(kafka))
  app.route('/api', operationRoutes(kafka))
  app.route('/api', accessRoutes(kafka))
  app.route('/api', rebalanceRoutes(kafka))
  app.route('/api', connectorRoutes(options, kafka))
  app.route('/api', liveRoutes(options, kafka, topology, health, streams))
  app.route('/api', chaosRoutes(options, token))
  app.route('/', registryRoutes(options, kafka))
  return app
}

/** Creates the Kafka REST Proxy API (v2), which has its own error format. */
function restApi(kafka: Kafka, consumers: Instances): Hono {
  const rest = new Hono()
  rest.onError((thrown, context) => {
    const failure = restFailureOf(thrown)
    if (failure === undefined) throw thrown
    const errorBody = { error_code: failure.code, message: failure.message }
    return context.body(JSON.stringify(errorBody), failure.status, { 'Content-Type': plainType })
  })
  rest.route('/', restTopicRoutes(kafka))
  rest.route('/consumers', restConsumerRoutes(kafka, consumers))
  return rest
}
