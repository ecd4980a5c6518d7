/**
 * Simulates hosts with Linux namespaces. Each host has its own network interface, host name, /etc/hosts and /var/lib,
 * and is connected to a bridge that has no route to the outside. The namespaces have no names, and each is held by a
 * process, so nothing remains after the test.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Child, runChild, startChild } from '../support/children.ts'
import { until } from '../support/waiting.ts'

const namespaces = ['--net', '--uts', '--mount']

function missingRequirement(): string | false {
  const tried = spawnSync('unshare', [...namespaces, 'mount', '-t', 'tmpfs', 'none', '/var/lib'], { encoding: 'utf8' })
  if (tried.status !== 0) return `cannot create network namespaces: ${(tried.error?.message ?? tried.stderr).trim()}`
  if (spawnSync('tc', ['-V']).status !== 0) return 'iproute2 is not installed'
  const script = `ip link add name br0 type bridge && ip link add name one type veth peer name two &&
    tc qdisc add dev one root tbf rate 1mbit burst 64kb latency 50ms`
  const devices = spawnSync('unshare', ['--net', 'sh', '-c', script], { encoding: 'utf8' })
  return devices.status !== 0 && `cannot create network namespaces with a bridge: ${devices.stderr.trim()}`
}

/** Value for a test's `skip` option: the reason why hosts cannot be simulated, or false if they can. */
export const noNamespaces = missingRequirement()

export interface HostOptions {
  /** The host name, which only the host itself can resolve. */
  readonly hostname: string
  /** The names by which all hosts can resolve it. */
  readonly names: readonly string[]
  /** A folder to mount at a path below /var/lib. */
  readonly volume?: { readonly folder: string; readonly path: string }
}

export interface Host extends HostOptions {
  readonly ip: string
  /** The host's port on the bridge. */
  readonly device: string
  readonly hostsFile: string
  readonly holder: Child
}

/** Returns the arguments of `nsenter` that run a command on a host. The command keeps the process id of `nsenter`. */
export function on({ holder }: Host, command: readonly string[]): string[] {
  return ['--target', String(holder.pid), ...namespaces, `--wd=${process.cwd()}`, '--', ...command]
}

async function shell(host: Host, script: string): Promise<void> {
  const { code, stderr } = await runChild('nsenter', on(host, ['sh', '-ec', script]))
  if (code !== 0) throw new Error(`"${script}" failed on ${host.hostname}: ${stderr}`)
}

/** A bridge and its hosts. */
export class Network {
  readonly #folder: string
  readonly #hosts = new Set<Host>()
  #created = 0
  /** The host of the bridge, on which clients run. */
  client: Host

  private constructor(folder: string) {
    this.#folder = folder
  }

  static async create(folder: string): Promise<Network> {
    const network = new Network(folder)
    // No name server runs on this host, so lookups of names that are not in /etc/hosts fail immediately.
    writeFileSync(join(folder, 'resolv.conf'), 'nameserver 127.0.0.1\n')
    const client = await network.#newHost({ hostname: 'client', names: [] })
    // Without a fixed address, the bridge would change its MAC address whenever a host is added or removed.
    await shell(
      client,
      `ip link add name br0 address 02:00:00:00:00:01 up type bridge; ip addr add ${client.ip}/24 dev br0`,
    )
    network.client = client
    network.#writeHostsFiles()
    return network
  }

  /** Adds a host, with an IP address that has not been used before. */
  async add(options: HostOptions): Promise<Host> {
    const host = await this.#newHost(options)
    const peer = `peer name eth0 netns ${host.holder.pid}`
    await shell(this.client, `ip link add name ${host.device} up master br0 type veth ${peer}`)
    await shell(host, `ip addr add ${host.ip}/24 dev eth0; ip link set eth0 up`)
    this.#writeHostsFiles()
    return host
  }

  /** Removes a host and its names. */
  async remove(host: Host): Promise<void> {
    this.#hosts.delete(host)
    this.#writeHostsFiles()
    host.holder.process.kill('SIGKILL')
    await host.holder.ended
  }

  /** Silently drops all packets from and to a host. */
  isolate({ device }: Host): Promise<void> {
    return shell(this.client, `ip link set ${device} nomaster`)
  }

  reconnect({ device }: Host): Promise<void> {
    return shell(this.client, `ip link set ${device} master br0`)
  }

  /** Limits the traffic to a host. Packets that would wait for more than 50 ms are dropped. */
  limit({ device }: Host, megabits: number): Promise<void> {
    return shell(this.client, `tc qdisc add dev ${device} root tbf rate ${megabits}mbit burst 64kb latency 50ms`)
  }

  removeLimit({ device }: Host): Promise<void> {
    return shell(this.client, `tc qdisc del dev ${device} root`)
  }

  async close(): Promise<void> {
    await Promise.all([...this.#hosts].map((host) => this.remove(host)))
  }

  async #newHost(options: HostOptions): Promise<Host> {
    const number = ++this.#created
    const hostsFile = join(this.#folder, `hosts-${number}`)
    writeFileSync(hostsFile, '')
    const { hostname, volume } = options
    if (volume !== undefined) mkdirSync(volume.folder, { recursive: true })
    const script = `echo "$1" >/proc/sys/kernel/hostname; ip link set lo up
      mount --bind "$2" /etc/hosts; mount --bind "$3" /etc/resolv.conf; mount -t tmpfs none /var/lib
      [ -z "$4" ] || { mkdir -p "$5"; mount --bind "$4" "$5"; }
      echo ready; exec cat`
    const words = [hostname, hostsFile, join(this.#folder, 'resolv.conf'), volume?.folder ?? '', volume?.path ?? '']
    const holder = await startChild('unshare', [...namespaces, 'sh', '-ec', script, 'sh', ...words])
    await until(`host ${hostname} exists`, () => holder.stdout() !== '' || holder.ending())
    if (holder.ending() !== undefined) throw new Error(`cannot create host ${hostname}: ${holder.stderr()}`)
    const host = { ...options, ip: `10.77.0.${number}`, device: `port${number}`, hostsFile, holder }
    this.#hosts.add(host)
    return host
  }

  #writeHostsFiles(): void {
    const shared = [...this.#hosts].flatMap(({ ip, names }) => names.map((name) => `${ip} ${name}\n`)).join('')
    for (const { ip, hostname, hostsFile } of this.#hosts) {
      // Overwrite the file in place with a fixed length, so that a concurrent lookup never sees an empty file.
      writeFileSync(hostsFile, `127.0.0.1 localhost\n${ip} ${hostname}\n${shared}`.padEnd(4096, '\n'), { flag: 'r+' })
    }
  }
}
