/** Runs the services of docs/deploy/compose.yaml in network namespaces. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { parse } from 'yaml'
import { Deployment, image } from './containers.ts'
import { noNamespaces } from './network.ts'

const { services } = parse(readFileSync('docs/deploy/compose.yaml', 'utf8'), { merge: true })

t.test('the compose file starts three healthy nodes that keep their data', { skip: noNamespaces }, async (t) => {
  const deployment = await Deployment.create(t, 'samsa-1:9092')
  const up = async () => {
    const containers = await Promise.all(
      Object.entries(services).map(([service, { environment, volumes }], i) => {
        const [name, path] = volumes[0].split(':')
        // Docker uses the container id as the host name.
        return deployment.start({ hostname: `container${i}`, names: [service], environment, volume: { name, path } })
      }),
    )
    for (const container of containers) {
      const status = () => deployment.exec(container.host, image.healthcheck)
      await deployment.waitFor(container, 'is healthy', async () => (await status()).code === 0)
    }
    return containers
  }
  const first = await up()
  await deployment.call('startWriting', 3)
  await deployment.awaitWrites()
  t.strictSame(await Promise.all(first.map((container) => deployment.stop(container))), [0, 0, 0])
  await up()
  await deployment.awaitWrites()
  t.strictSame(await deployment.call('verify'), { errors: [], lost: 0, duplicated: 0 })
  t.strictSame(deployment.logged('ignoring environment variables that are not configs of Samsa'), [])
})
