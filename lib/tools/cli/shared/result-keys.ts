/**
 * The lists, objects and counts in the `--json` document of each command. If the command fails without such a result,
 * its key is false: jq gives a missing key the length 0, which reads as "no problems", but gives false no length.
 */

const all = (keys: string, parent: string, ...names: readonly string[]): Record<string, string> =>
  Object.fromEntries(names.map((name) => [`${parent} ${name}`.trim(), keys]))

/** The keys by command. A command whose result is an array or a stream has no entry. */
const keysByCommand: Readonly<Record<string, string>> = {
  ...all('nodes', '', 'up', 'down', 'cert renew', 'chaos'),
  ...all('nodes started restarted', '', 'restart', 'node restart'),
  'node stop': 'stopped',
  ...all('', '', 'ui', 'wait', 'profile', 'user', 'storage trust', 'stream skip', 'schema', 'connect add'),
  ...all('', '', 'connect snapshot'),
  status: `nodes partitions problems warnings findings quarantine forks unreachableAddresses outdatedNodes
    health quorum stores verdicts durability lackingTopics ignoringAcls`,
  ps: 'clusters',
  clients: 'clients evicted observedMs',
  save: 'saved',
  produce: 'records failed unknown partitions',
  dump: 'records bytes',
  restore: 'topics records groups',
  redrive: 'records',
  explain: `events partitions findings problems transactions quarantine stalledReplicas
    brokers health logStart minInsyncReplicas`,
  lag: 'groups',
  acl: 'acls',
  quota: 'quotas',
  'quota list': 'quotas throttled',
  'backup create': 'gaps',
  'backup verify': 'intact faults partial',
  'backup prune': 'deleted kept',
  ...all('anomalies reasons effects crashes', 'chaos', 'run', 'check'),
  'chaos app': 'findings',
  'chaos shrink': 'faults',
  cluster: '',
  'cluster describe': 'topics partitions underReplicated underMinIsr offline brokers controllers features',
  'cluster safe-to-stop': 'reasons warnings',
  'cluster maintenance enable': 'warnings',
  'cluster maintenance disable': 'leaders',
  'cluster decommission': 'removedVoters unregistered running',
  'cluster rebalance': 'partitions brokers',
  config: 'changed',
  'config describe': 'configs',
  'debug bundle': 'nodes logFiles missing',
  group: 'groups',
  'group delete': 'deleted errors',
  'group delete-offsets': 'deleted',
  'group reset': 'offsets',
  'leader elect': 'elected errors',
  'mirror status': 'lag topics groups openTransactions problems',
  'mirror cutover': 'topics records groups notCopied notes warnings',
  'mirror reset': 'topics',
  'profile list': 'profiles',
  quorum: '',
  'quorum describe': 'toleratedFailures replicas',
  ...all('voters', 'quorum', 'add-voter', 'remove-voter'),
  ...all('partitions', 'reassign', 'plan', 'execute'),
  'reassign status': 'reassignments',
  'reassign cancel': 'cancelled errors',
  ...all('errors warnings', 'schema', 'check', 'register'),
  'schema takeover': 'skippedIds',
  'schema delete': 'versions',
  ...all('logs', '', 'storage verify', 'log verify', 'storage quarantine'),
  'stream status': 'processes topics',
  'stream describe': 'parts',
  'stream reset': 'topics',
  topic: 'topics',
  'topic create': 'topics errors',
  'topic copy': `partitions offsets records bytes verifiedRecords abortedRecords deletedOffsets remainingRecords
    openTransactions groups warnings copyMs verifyMs`,
  'topic delete': 'deleted errors',
  'topic empty': 'emptied errors ranges',
  'topic apply': 'changes errors undeclared accessChanges undeclaredAccess uncomparedPasswords',
  'topic export': 'topics users acls quotas',
  transaction: 'transactions',
  'transaction abort': 'aborted',
  'user list': 'users',
}

/** The commands that print an array, although their parent command has an entry. */
const arrays: readonly string[] = ['schema list']

/** Returns the result keys of the command with which `words` begin, or undefined if its result is not an object. */
export function resultKeysOf(words: readonly string[]): readonly string[] | undefined {
  const names = [3, 2, 1].map((length) => words.slice(0, length).join(' '))
  if (names.some((name) => arrays.includes(name))) return undefined
  const command = names.find((name) => Object.hasOwn(keysByCommand, name))
  return command === undefined ? undefined : (keysByCommand[command]?.match(/\S+/g) ?? [])
}
