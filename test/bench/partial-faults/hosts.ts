/** Three hosts in network namespaces, joined by a bridge in a fourth namespace, from which the clients connect. */
import { execFileSync } from 'node:child_process'
import type { NodeId } from '../../../lib/common/ids.ts'

export const ids: readonly NodeId[] = [1, 2, 3]
export const hostOf = (id: NodeId): string => `10.85.0.${id}`

const ip = (command: string): void => void execFileSync('ip', command.split(' '))

export class Hosts {
  readonly prefix: string

  constructor(prefix: string) {
    this.prefix = prefix
  }

  create(): void {
    const hub = `${this.prefix}-clients`
    ip(`netns add ${hub}`)
    for (const step of [
      'link add hub type bridge',
      'addr add 10.85.0.100/24 dev hub',
      'link set hub up',
      'link set lo up',
    ])
      ip(`-n ${hub} ${step}`)
    for (const id of ids) {
      const own = `${this.prefix}-${id}`
      ip(`netns add ${own}`)
      ip(`-n ${hub} link add port${id} type veth peer name eth0 netns ${own}`)
      ip(`-n ${hub} link set port${id} master hub up`)
      for (const step of [`addr add ${hostOf(id)}/24 dev eth0`, 'link set eth0 up', 'link set lo up'])
        ip(`-n ${own} ${step}`)
      this.#filter(id, 'add table ip faults; add chain ip faults input { type filter hook input priority 0; }')
    }
  }

  remove(): void {
    for (const name of ['clients', ...ids]) ip(`netns delete ${this.prefix}-${name}`)
  }

  /** Returns the arguments of `ip` that run a command on a host. */
  on(host: NodeId | 'clients', ...command: readonly string[]): string[] {
    return ['netns', 'exec', `${this.prefix}-${host}`, ...command]
  }

  /** Drops packets at the receiver, so that the sender gets no error. */
  drop(from: NodeId, to: NodeId, percent = 100): void {
    const share = percent === 100 ? '' : `numgen random mod 100 < ${percent}`
    this.#filter(to, `add rule ip faults input ip saddr ${hostOf(from)} ${share} drop`)
  }

  heal(): void {
    for (const id of ids) this.#filter(id, 'flush chain ip faults input')
  }

  #filter(id: NodeId, rules: string): void {
    execFileSync('ip', this.on(id, 'nft', rules))
  }
}
