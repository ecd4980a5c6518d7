/** Runs the image that docs/deploy/Dockerfile describes on simulated hosts, with this build as `samsa`. */
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Test } from 'tap'
import { type Child, runChild, startChild, stdoutOf } from '../support/children.ts'
import { program, removeFolder, temporaryFolder } from '../support/node-process.ts'
import { until, within } from '../support/waiting.ts'
import type { ClientCalls } from './client.fixture.ts'
import { type Host, Network, on } from './network.ts'

const dockerfile = readFileSync('docs/deploy/Dockerfile', 'utf8').replaceAll('\\\n', '')
const instruction = (pattern: RegExp): string[] => pattern.exec(dockerfile)?.slice(1) ?? []

/** The instructions of the Dockerfile that affect a running container. */
export const image = {
  entrypoint: JSON.parse(instruction(/^ENTRYPOINT (.*)/m)[0]) as string[],
  healthcheck: JSON.parse(instruction(/^HEALTHCHECK .* CMD (.*)/m)[0]) as string[],
  environment: Object.fromEntries([instruction(/^ENV (\w+)=(.*)/m)]),
}

/** Replaces the programs of the image with the local programs. */
function localCommand([name, ...args]: readonly string[]): string[] {
  if (name === 'samsa') return [process.execPath, program, ...args]
  return [name === 'node' ? process.execPath : name, ...args]
}

export interface ContainerOptions {
  readonly hostname: string
  readonly names: readonly string[]
  readonly args?: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  /** The name and the mount path of a persistent volume. */
  readonly volume: { readonly name: string; readonly path: string }
  /** The bandwidth of the link to the container, in Mbit/s. */
  readonly megabits?: number
}

export interface Container {
  readonly host: Host
  readonly child: Child
}

/** A network with containers, and a client that writes to them. */
export class Deployment {
  readonly network: Network
  /** All containers that have been started, including those that have stopped. */
  readonly containers: Container[] = []
  readonly #folder: string
  readonly #bootstrap: string
  readonly #client: Child
  readonly #calls = new Map<number, (response: { result?: unknown; error?: string }) => void>()
  #nextCall = 0

  private constructor(folder: string, network: Network, bootstrap: string, client: Child) {
    this.#folder = folder
    this.network = network
    this.#bootstrap = bootstrap
    this.#client = client
    client.process.on('message', (response) => this.#calls.get(response.id)?.(response))
  }

  static async create(t: Test, bootstrap: string): Promise<Deployment> {
    const folder = await temporaryFolder()
    const network = await Network.create(folder)
    const command = on(network.client, [process.execPath, resolve('dist-test/deploy/client.fixture.js'), bootstrap])
    const client = await startChild('nsenter', command, { stdio: ['ignore', 'pipe', 'pipe', 'ipc'] })
    const deployment = new Deployment(folder, network, bootstrap, client)
    t.teardown(async () => {
      const children = [client, ...deployment.containers.map(({ child }) => child)]
      for (const child of children) child.process.kill('SIGKILL')
      await Promise.all(children.map(({ ended }) => ended))
      await network.close()
      await removeFolder(folder)
    })
    return deployment
  }

  /** Starts a container on a new host. */
  async start({ hostname, names, args = [], environment, volume, megabits }: ContainerOptions): Promise<Container> {
    const folder = join(this.#folder, volume.name)
    const host = await this.network.add({ hostname, names, volume: { folder, path: volume.path } })
    if (megabits !== undefined) await this.network.limit(host, megabits)
    const env = { PATH: process.env['PATH'], ...image.environment, ...environment }
    const child = await startChild('nsenter', on(host, localCommand([...image.entrypoint, ...args])), { env })
    this.containers.push({ host, child })
    return { host, child }
  }

  /** Stops a container with SIGTERM and removes its host. Returns the exit code. */
  async stop({ host, child }: Container): Promise<number | null> {
    child.process.kill('SIGTERM')
    const { code } = await within(`${host.hostname} exits`, child.ended)
    await this.network.remove(host)
    return code
  }

  /** Waits for a condition, and fails immediately if the container has exited. */
  async waitFor({ host, child }: Container, what: string, condition: () => Promise<boolean>): Promise<void> {
    const check = (): Promise<boolean> => {
      if (child.ending() !== undefined) throw new Error(`${host.hostname} has exited: ${child.stderr()}`)
      return condition()
    }
    await until(`${host.hostname} ${what}`, check, 120_000)
  }

  /** Runs a command on a host. */
  exec(host: Host, command: readonly string[]): ReturnType<typeof runChild> {
    return runChild('nsenter', on(host, localCommand(command)))
  }

  /** Runs `samsa` on the client host and returns its output. Throws if it fails. */
  async samsa(...args: string[]): Promise<string> {
    const command = ['samsa', ...args, '--bootstrap', this.#bootstrap, '--timeout', '60']
    return stdoutOf(`"samsa ${args.join(' ')}"`, await this.exec(this.network.client, command))
  }

  /** Calls a function of client.fixture.ts on the client host. */
  async call<Name extends keyof ClientCalls>(
    name: Name,
    argument?: unknown,
  ): Promise<Awaited<ReturnType<ClientCalls[Name]>>> {
    const id = this.#nextCall++
    const response = new Promise((done) => this.#calls.set(id, done))
    this.#client.process.send({ id, name, argument })
    const { result, error } = await within(`the client's call of ${name}`, response, 180_000)
    this.#calls.delete(id)
    if (error !== undefined) throw new Error(`${name} failed: ${error}`)
    return result
  }

  /** Waits until records that are sent from now on have been acknowledged. */
  async awaitWrites(): Promise<void> {
    const { sent } = await this.call('progress')
    await until('new records are acknowledged', async () => (await this.call('progress')).acknowledged > sent, 120_000)
  }

  /** Returns the log lines of all containers that have this message. */
  logged(message: string, containers = this.containers): Record<string, unknown>[] {
    return containers
      .flatMap(({ child }) => child.stdout().split('\n').slice(0, -1))
      .map((line) => JSON.parse(line))
      .filter(({ msg }) => msg === message)
  }
}
