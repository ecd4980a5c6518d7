/** Formats the output of `samsa up`. */
import { bootstrapText, type ClusterState, webUiUrl } from '../../local-cluster/cluster-state.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import { hostListeners } from '../../local-cluster/host-listeners.ts'
import { fittingTable, print, say, styled } from '../shared/output.ts'
import { plural } from '../../../common/quantities.ts'
import { advertisedAddresses } from '../../local-cluster/node-config.ts'
import { adminUser, appUser } from '../../local-cluster/security-files.ts'

interface TextFlags {
  readonly dir: string
  readonly wait: boolean
  readonly verbose?: true
}

/** Prints the addresses, the users and any advice. */
export async function showCluster(state: ClusterState, flags: TextFlags, status: string): Promise<void> {
  print(`${styled('Samsa', 'bold')} ${status}: ${plural(state.nodes.length, 'node')}`)
  print(`Bootstrap: ${styled(state.bootstrap, 'bold')}`)
  const page = webUiUrl(state.nodes)
  if (page !== undefined) print(`Web UI:    ${styled(page, 'bold')}`)
  if (page !== undefined) print(`Schemas:   ${page}`)
  if (page !== undefined && state.secure === true)
    print(`Log in:    samsa user settings ${adminUser} --for page${dirFlag(flags.dir)}`)
  const advertised = advertisedAddresses(state)
  if (advertised !== undefined) {
    print(`Container: ${styled(advertised.bootstrap, 'bold')}`)
    print(`           ${advertised.schemaRegistryUrl} (schemas)`)
  }
  const outside = state.nodes.flatMap(({ port }) => (port === null ? [] : hostListeners(state.host, port)))
  if (outside.length > 0) {
    print(`External:  ${styled(outside.map(({ address }) => address).join(','), 'bold')}`)
    if (state.secure !== true)
      say(
        'Anyone who can reach these addresses can read and change everything.\nUse --secure to require authentication.',
      )
  }
  if (state.secure === true) {
    print(`Users:     ${adminUser} for samsa commands, and ${appUser} for applications`)
    print(`Settings:  samsa user settings ${appUser} --for java|librdkafka|kafkajs|…${dirFlag(flags.dir)}`)
  }
  if (flags.verbose === true) await showDetails(state, flags)
  const advice = flags.wait ? await (await import('./growth-advice.ts')).growthAdvice(state) : []
  if (advice.length > 0) say(`\nTo make full use of all nodes:\n${advice.map((line) => `  ${line}`).join('\n')}`)
}

async function showDetails(state: ClusterState, flags: TextFlags): Promise<void> {
  print('')
  print(
    fittingTable(
      ['DATA', 'ROLES', 'PEERS'],
      ['NODE', 'ADDRESS', 'PEERS', 'ROLES', 'PID', 'DATA'],
      state.nodes.map((node) => [
        node.id,
        bootstrapText([node]) || '-',
        node.peerPort,
        node.roles.join(','),
        node.pid ?? '-',
        node.dataDir,
      ]),
    ),
  )
  if (flags.wait)
    print(`\nDurability: ${await (await import('../../local-cluster/durability.ts')).describeDurability(state)}`)
}

/** Suggests commands to try on a new cluster. */
export function printNextSteps(flags: TextFlags): void {
  const samsa = process.env['npm_command'] === 'exec' ? 'npx samsa' : 'samsa'
  const dir = dirFlag(flags.dir)
  const commands = ['topic create orders', 'status', 'down'].map((command) => `${samsa} ${command}${dir}`)
  say(`\nNext:      ${commands.join('\n           ')}`)
}

/** Explains after Ctrl-C that the nodes are separate processes and keep running. */
export function printInterrupted({ dir }: TextFlags): void {
  say(`\nNodes that have started keep running in the background; "samsa down${dirFlag(dir)}" stops them.`)
}
