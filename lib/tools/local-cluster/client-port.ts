/** Implements `--port`, which changes the client port in both `listeners` and `advertised.listeners`. */
import { splitList } from '../../config/define.ts'
import type { ConfigEntry } from '../../config/parse.ts'

/** Replaces the port `from` with `to` in a list of listeners. */
export function movePort(listeners: string, from: number, to: number): string {
  return listeners.replace(new RegExp(`:${from}(?=/?(?:,|$))`, 'g'), `:${to}`)
}

/** Returns the listener configs of a file with the port of the first client listener replaced. */
export function withClientPort(file: ReadonlyMap<string, ConfigEntry>, port: number): ReadonlyMap<string, ConfigEntry> {
  const textOf = (key: string): string | undefined => file.get(key)?.value
  const listeners = textOf('listeners') ?? 'PLAINTEXT://127.0.0.1:9092'
  const peers = splitList(textOf('controller.listener.names') ?? 'CONTROLLER').map((name) => name.toUpperCase())
  const all = splitList(listeners)
  const client = all.find((text) => !peers.includes(nameOf(text))) ?? all[0] ?? ''
  const before = Number(/:(\d+)\/?$/.exec(client)?.[1])
  const moved = (texts: string): ConfigEntry => ({
    value: splitList(texts)
      // A different advertised port belongs to a port mapping or a load balancer, so it is left unchanged.
      .map((text) => (nameOf(text) === nameOf(client) ? movePort(text, before, port) : text))
      .join(','),
    where: '--port',
  })
  const advertised = textOf('advertised.listeners')
  return new Map([
    ['listeners', moved(listeners)],
    ...(advertised === undefined ? [] : [['advertised.listeners', moved(advertised)] as const]),
  ])
}

const nameOf = (listener: string): string => listener.slice(0, listener.indexOf(':')).toUpperCase()
