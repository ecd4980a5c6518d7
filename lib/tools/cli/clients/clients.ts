/** `samsa clients` */
import { acksText, remedyOf, userOf } from '../../../client/admin/client-text.ts'
import { type Client, describeTopicUsers, listClients } from '../../../client/admin/clients.ts'
import { rejectionText } from '../../../common/client-rejections.ts'
import { printable } from '../../../common/printable.ts'
import { duration, plural } from '../../../common/quantities.ts'
import { existingTopics } from '../../common/existing-topics.ts'
import { print, printJson, say, table } from '../shared/output.ts'
import { withDiagnosedCluster } from '../shared/with-cluster.ts'
import type { ClientListFlags } from './flags.ts'

/** Lists the clients, with those that were rejected first. */
export function clients(flags: ClientListFlags): Promise<void> {
  return withDiagnosedCluster(flags, async (cluster, timeoutMs) => {
    const { topic } = flags
    const { clients: all, observedMs, evicted, incomplete } = await listClients(cluster, timeoutMs)
    // A client lists only some of its topics, and a topic only some of its clients.
    const { writers = [], readers = [] } =
      (topic && (await describeTopicUsers(cluster, [topic], timeoutMs)).byTopic.get(topic)) || {}
    const uses = ({ written, read, rejections, ...own }: Client): boolean =>
      [
        ...written,
        ...read,
        ...rejections.flatMap((one) => (one.resourceType === 'topic' ? one.resourceName : [])),
      ].includes(topic ?? '') ||
      [...writers, ...readers].some(
        (user) => user.clientId === own.clientId && user.host === own.host && user.principal === own.principal,
      )
    const shown = all.filter(
      (client) => (topic === undefined || uses(client)) && (flags.rejected !== true || client.rejections.length > 0),
    )
    if (topic !== undefined && shown.length === 0) await existingTopics(cluster, [topic], timeoutMs)
    if (incomplete !== undefined) say(`samsa: warning: ${incomplete}`)
    if (evicted > 0)
      say(`samsa: warning: the brokers have evicted ${plural(evicted, 'client')} from their full tables.`)
    if (flags.json === true) return printJson({ clients: shown.map(clientJson), observedMs, evicted, incomplete })
    if (shown.length > 0)
      print(
        table(['CLIENT', 'ADDRESS', 'USER', 'LIBRARY', 'WRITES', 'READS', 'ACKS', 'LAST REQUEST'], shown.map(rowOf)),
      )
    for (const { clientId, host, principal, rejections } of shown) {
      if (rejections.length > 0)
        print(`\nRejections of ${clientId === '' ? 'a client' : `"${printable(clientId)}"`} at ${host}:`)
      for (const rejection of rejections) {
        print(`  ${rejectionText(rejection)}, last ${duration(rejection.agoMs)} ago.`)
        print(`    ${remedyOf(rejection, principal)}`)
      }
    }
    say(
      `${shown.length === 0 ? 'No such client was seen. ' : ''}The brokers have observed their clients for at least ${duration(observedMs)}.`,
    )
  })
}

function clientJson(client: Client): object {
  const rejections = client.rejections.map((one) => ({
    ...one,
    message: `${rejectionText(one)}.`,
    remedy: remedyOf(one, client.principal),
  }))
  return { ...client, rejections }
}

function rowOf({
  clientId,
  host,
  principal,
  software,
  written,
  read,
  acks,
  connections,
  agoMs,
}: Client): readonly string[] {
  const topics = (names: readonly string[]): string =>
    names.length > 3 ? `${names.slice(0, 2).join()},+${names.length - 2}` : names.join() || '-'
  const activity = `${duration(agoMs)} ago${connections > 0 ? ', connected' : ''}`
  return [
    printable(clientId) || '-',
    host,
    userOf(principal),
    printable(software ?? '-'),
    topics(written),
    topics(read),
    acksText(acks),
    activity,
  ]
}
