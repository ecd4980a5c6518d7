/** A chaos run on any Kafka-compatible cluster. Only the user's script injects and repairs its faults. */
import { resolve } from 'node:path'
import type { Cluster } from '../../../client/cluster.ts'
import { enumeration } from '../../../common/enumeration.ts'
import { systemRandom } from '../../../common/system-deps.ts'
import type { ChaosDeps } from '../../chaos/deps.ts'
import {
  keptResources,
  remotePrefix,
  remoteWorkloads,
  removeResources,
  requireAccess,
  surveyCluster,
} from '../../chaos/remote-cluster.ts'
import { noActions } from '../../chaos/remote-faults.ts'
import type { RunOptions } from '../../chaos/run.ts'
import type { Scenario } from '../../chaos/scenario.ts'
import { usageFailure } from '../../common/failure.ts'
import { createHistoriesFolder } from '../../local-chaos/history-file.ts'
import { layoutText } from '../../local-cluster/racks.ts'
import { addressVariables } from '../exec/cluster-variables.ts'
import { say } from '../shared/output.ts'
import { withDiagnosedCluster } from '../shared/with-cluster.ts'
import { selectionFlags, withCheckedTarget } from '../target/checks.ts'
import { resolveTarget, type Target } from '../target/resolve.ts'
import type { ChaosRunFlags } from './flags.ts'
import { judgeCluster } from './judge-cluster.ts'
import { leftoverNotes } from './leftovers.ts'
import { loadOptions } from './load-options.ts'
import { runRemoteScript, runVariables } from './scenario-script.ts'

/** Runs on the cluster that `--bootstrap` or `--profile` selects. Throws Failure. */
export function runRemotely(scenario: readonly string[], given: ChaosRunFlags): Promise<number> {
  return withCheckedTarget(given, 'changes', (flags) => {
    if (scenario.length === 0)
      throw usageFailure(
        'Samsa injects no faults into a cluster that --bootstrap or --profile selects.',
        'Add a command that injects and repairs them, as in: -- ./kill-a-broker.sh',
      )
    if (!remoteWorkloads.includes(flags.workload))
      throw usageFailure(
        `the workload "${flags.workload}" needs a local cluster.`,
        `With --bootstrap or --profile, the workloads are ${enumeration(remoteWorkloads)}.`,
      )
    return withDiagnosedCluster(flags, (cluster, timeoutMs) => runOn(cluster, timeoutMs, scenario, flags))
  })
}

async function runOn(
  cluster: Cluster,
  timeoutMs: number,
  command: readonly string[],
  flags: ChaosRunFlags,
): Promise<number> {
  const target = await resolveTarget(flags)
  const { brokers: listed } = await cluster.retry(timeoutMs, () => cluster.metadata([]))
  const brokers = listed.toSorted((a, b) => a.id - b.id)
  const load = loadOptions(brokers, flags, flags.seed ?? systemRandom.below(1_000_000_000))
  const surveyed = await surveyCluster(cluster, { ...load, topic: load.topic.replace('chaos-', remotePrefix) })
  const play: Scenario['play'] = (signal, replicas) =>
    runRemoteScript(command, { ...variablesOf(target, flags), ...runVariables(surveyed.topic, replicas) }, signal)
  const name = target.profile === undefined ? target.addresses : `profile "${target.profile.name}"`
  const options: RunOptions = {
    ...surveyed,
    scenario: { play },
    comparison: {
      ...surveyed.comparison,
      cluster: `remote (${name}), ${layoutText(brokers, 'broker')}`,
      racks: brokers.flatMap(({ id, rack }) => (rack === null ? [] : { id, rack })),
    },
  }
  const deps: ChaosDeps = {
    client: cluster.deps,
    actions: noActions,
    controller: () => Promise.resolve(undefined),
    processes: () => Promise.resolve(new Map()),
    checkAccess: () => requireAccess(cluster, options),
    append: () => undefined,
  }
  const selection = selectionFlags(target, flags)
  const cleanUp = async (): Promise<void> => {
    const { topics, groups } = await (flags.keepTopics === true ? keptResources : removeResources)(cluster, options)
    for (const note of leftoverNotes(topics, groups, selection)) say(note)
  }
  const site = { options, deps, home: await createHistoriesFolder(), dir: undefined, selection, cleanUp }
  return judgeCluster(site, command, flags)
}

/** Returns the variables with which the script's clients and `samsa` commands reach the same cluster. */
function variablesOf({ addresses, profile }: Target, { commandConfig }: ChaosRunFlags): NodeJS.ProcessEnv {
  return {
    ...Object.fromEntries(addressVariables.map((name) => [name, addresses])),
    SAMSA_PROFILE: profile?.name ?? '',
    // Both variables would take precedence over the profile.
    ...(profile && { SAMSA_BOOTSTRAP: '', SAMSA_DIR: '' }),
    ...(commandConfig !== undefined && { SAMSA_COMMAND_CONFIG: resolve(commandConfig) }),
  }
}
