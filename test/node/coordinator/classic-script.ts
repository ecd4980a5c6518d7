/** Runs the commands of test/node/coordinator/scripts, which scripts/README.md describes. */
import type { CoordinatorRecord } from '../../../lib/node/coordinator/groups/records.ts'
import type {
  Caller,
  GroupResponse,
  GroupRequest,
  JoinGroupResponse,
  JoinGroupRequest,
  LeaveGroupResponse,
  SyncGroupResponse,
} from '../../../lib/node/coordinator/groups/requests.ts'
import type {
  GroupSettings,
  Shard,
  CoordinatorResult,
  ShardContext,
} from '../../../lib/node/coordinator/groups/shard-types.ts'
import type { Token } from '../../../lib/node/coordinator/shard.ts'
import { createShard } from '../../../lib/node/coordinator/groups/shard.ts'
import { plainSubscription } from './plain-requests.ts'
import { defaultSettings } from './shard-world.ts'

/** Metadata and assignments are plain text; `+t+u` is a subscription. */
const plainProtocol = {
  readSubscription: (metadata: Buffer) => {
    const text = metadata.toString()
    return text.startsWith('+') ? { ...plainSubscription, version: 0, topics: text.slice(1).split('+') } : undefined
  },
  readAssignment: () => undefined,
  writeAssignment: () => Buffer.alloc(0),
  writeSubscription: () => Buffer.alloc(0),
}

/** Groups without an initial delay. */
export const plainSettings: GroupSettings = { ...defaultSettings, initialRebalanceDelayMs: 0 }

interface Asked {
  readonly name: string
  readonly kind: GroupRequest['kind']
}

/** One shard with a simulated clock. */
export class ScriptShard {
  #settings: GroupSettings = plainSettings
  #shard: Shard = newShard()
  #now = 0
  #tokens = 0
  #randomIds = 0
  readonly #asked = new Map<Token, Asked>()
  /** The member id and generation in each client's last response. */
  readonly #ids = new Map<string, string>()
  readonly #generations = new Map<string, number>()
  readonly #log: CoordinatorRecord[] = []
  #output: string[] = []

  constructor() {
    this.#take(this.#shard.loaded(this.#context()))
  }

  /** Runs one command; returns what it prints. */
  run(line: string): string[] {
    this.#output = []
    const [command = '', ...words] = line.split(/\s+/)
    const names = words.filter((word) => !word.includes('='))
    const given = new Map(
      words
        .filter((word) => word.includes('='))
        .map((word) => [word.slice(0, word.indexOf('=')), word.slice(word.indexOf('=') + 1)]),
    )
    this.#command(command, names, given)
    this.#tick()
    return this.#output
  }

  #command(command: string, names: readonly string[], given: ReadonlyMap<string, string>): void {
    const [name = ''] = names
    const groupId = given.get('group') ?? 'g'
    const memberId = this.#id(given.get('id') ?? name)
    const groupInstanceId = given.get('instance') ?? null
    const generationId = Number(given.get('generation') ?? this.#generations.get(name) ?? -1)
    switch (command) {
      case 'set':
        return void (this.#settings = {
          ...this.#settings,
          ...Object.fromEntries([...given].map(([key, value]) => [key, Number(value)])),
        })
      case 'join':
        return this.#request(name, joinOf(groupId, given.has('new') ? '' : memberId, groupInstanceId, given))
      case 'sync':
        return this.#request(name, {
          kind: 'syncGroup',
          groupId,
          generationId,
          memberId,
          groupInstanceId,
          protocolType: given.get('type') ?? null,
          protocolName: given.get('protocol') ?? null,
          assignments: pairs(given.get('assign')).map(([to, text]) => ({
            memberId: this.#id(to),
            assignment: Buffer.from(text),
          })),
        })
      case 'beat':
        return this.#request(name, { kind: 'heartbeat', groupId, generationId, memberId, groupInstanceId })
      case 'leave':
        return this.#request(name, {
          kind: 'leaveGroup',
          groupId,
          members:
            groupInstanceId === null || names.length > 0
              ? names.map((one) => ({ memberId: this.#id(one), groupInstanceId, reason: null }))
              : [{ memberId: '', groupInstanceId, reason: null }],
        })
      case 'commit':
        return this.#request(name, {
          kind: 'offsetCommit',
          groupId,
          generationIdOrMemberEpoch: generationId,
          memberId,
          groupInstanceId,
          retentionTimeMs: -1,
          apiVersion: 8,
          offsets: [
            {
              topicId: 'AAAAAAAAAAAAAAAAAAAAAQ',
              topic: given.get('topic') ?? 't',
              partition: 0,
              offset: 5,
              leaderEpoch: -1,
              metadata: '',
            },
          ],
        })
      case 'describe':
        return this.#request(groupId, { kind: 'describeGroup', groupId })
      case 'delete':
        return this.#request(groupId, { kind: 'deleteGroup', groupId })
      case 'delete-offset':
        return this.#request(groupId, {
          kind: 'offsetDelete',
          groupId,
          partitions: [{ topic: given.get('topic') ?? 't', partition: 0 }],
        })
      case 'list':
        return void this.#shard
          .list()
          .forEach((one) => this.#print(`${one.groupId} ${one.type} ${one.state} ${one.protocolType || '-'}`))
      case 'disconnect':
        return this.#disconnect(name)
      case 'wait':
        return this.#wait(Number(name))
      case 'reload':
        return this.#reload()
      default:
        throw new Error(`unknown command ${command}`)
    }
  }

  /** Returns the member id of a client. Any other name is used as the id itself. */
  #id(name: string): string {
    return this.#ids.get(name) ?? (/^[a-z]$/.test(name) ? '' : name)
  }

  #context(): ShardContext {
    const topics = {
      version: 0,
      topicId: () => undefined,
      topicName: () => undefined,
      leaderEpoch: () => undefined,
      partitionCount: () => undefined,
      names: () => [],
    }
    return { now: { wallMs: 1_000_000 + this.#now, monotonicMs: this.#now }, topics, settingsOf: () => this.#settings }
  }

  #request(name: string, request: GroupRequest): void {
    const token = ++this.#tokens
    this.#asked.set(token, { name, kind: request.kind })
    const caller: Caller = {
      clientId: name,
      clientHost: '/127.0.0.1',
      randomId: String(request.kind === 'joinGroup' && request.memberId === '' ? ++this.#randomIds : 0),
    }
    this.#take(this.#shard.handle(request, caller, token, this.#context()))
  }

  #disconnect(name: string): void {
    for (const [token, asked] of this.#asked) if (asked.name === name) this.#shard.abandon(token)
  }

  /** Runs expired timers, including any timers that they start. */
  #tick(): void {
    for (let left = 100; (this.#shard.nextDeadlineMs ?? Infinity) <= this.#now; left--) {
      if (left === 0) throw new Error('timers keep starting new timers')
      this.#take(this.#shard.tick(this.#context()))
    }
  }

  #wait(durationMs: number): void {
    const end = this.#now + durationMs
    for (;;) {
      const nextMs = this.#shard.nextDeadlineMs ?? Infinity
      if (nextMs > end) break
      this.#now = Math.max(this.#now, nextMs)
      this.#tick()
    }
    this.#now = end
  }

  #reload(): void {
    this.#shard = newShard()
    this.#asked.clear()
    this.#log.forEach((record, offset) => this.#shard.replay(record, offset))
    this.#take(this.#shard.loaded(this.#context()))
  }

  #take(step: CoordinatorResult): void {
    for (const record of step.records) {
      this.#log.push(record)
      this.#print(`log: ${describeRecord(record)}`)
    }
    for (const { token, answer: response, when } of step.replies) {
      const asked = this.#asked.get(token)
      if (!asked) throw new Error(`a second response to ${token}`)
      this.#asked.delete(token)
      this.#print(`${asked.name} ${this.#describe(asked, response)}${when === 'committed' ? ' (committed)' : ''}`)
    }
  }

  #describe({ name, kind }: Asked, response: GroupResponse): string {
    switch (kind) {
      case 'joinGroup':
        return this.#joined(name, response as JoinGroupResponse)
      case 'syncGroup': {
        const { error, protocolType, protocolName, assignment } = response as SyncGroupResponse
        return error === 'NONE' ? `synced ${protocolType}/${protocolName} '${assignment.toString()}'` : `sync ${error}`
      }
      case 'leaveGroup': {
        const left = response as LeaveGroupResponse
        return [
          'leave',
          left.error,
          ...left.members.map(
            (one) => `${one.memberId}${one.groupInstanceId === null ? '' : `/${one.groupInstanceId}`}:${one.error}`,
          ),
        ].join(' ')
      }
      case 'describeGroup':
        return describeDescribed(response as GroupResponse<'describeGroup'>)
      case 'offsetCommit':
        return `commit ${(response as GroupResponse<'offsetCommit'>).errors.join(' ')}`
      case 'offsetDelete': {
        const { error, errors } = response as GroupResponse<'offsetDelete'>
        return `delete-offset ${error} ${errors.join(' ')}`
      }
      default:
        return `${kind} ${(response as { error: string }).error}`
    }
  }

  #joined(name: string, response: JoinGroupResponse): string {
    if (response.error === 'NONE' || response.error === 'MEMBER_ID_REQUIRED') this.#ids.set(name, response.memberId)
    if (response.error !== 'NONE')
      return `join ${response.error}${response.memberId === '' ? '' : ` ${response.memberId}`}`
    this.#generations.set(name, response.generationId)
    const members = response.members.map(
      (one) =>
        `${one.memberId}${one.groupInstanceId === null ? '' : `/${one.groupInstanceId}`}:${one.metadata.toString()}`,
    )
    const role = response.leader === response.memberId ? `leads [${members.join(' ')}]` : `follows ${response.leader}`
    return `joined ${response.memberId} generation=${response.generationId} ${response.protocolType}/${response.protocolName} ${role}${response.skipAssignment ? ' skip' : ''}`
  }

  #print(text: string): void {
    this.#output.push(`${this.#now} ${text}`)
  }
}

function newShard(): Shard {
  return createShard({ protocol: plainProtocol, matchTopics: () => ({ error: 'not supported' }) })
}

function joinOf(
  groupId: string,
  memberId: string,
  groupInstanceId: string | null,
  given: ReadonlyMap<string, string>,
): JoinGroupRequest {
  const version = Number(given.get('version') ?? 9)
  return {
    kind: 'joinGroup',
    groupId,
    memberId,
    groupInstanceId,
    sessionTimeoutMs: Number(given.get('session') ?? 10_000),
    rebalanceTimeoutMs: Number(given.get('rebalance') ?? 20_000),
    protocolType: given.get('type') ?? 'consumer',
    protocols: pairs(given.get('protocols') ?? 'range:meta').map(([name, text]) => ({
      name,
      metadata: Buffer.from(text),
    })),
    reason: null,
    requiresKnownMemberId: version >= 4,
    supportsSkippingAssignment: version >= 9,
  }
}

/** Parses a list in the format `name:text,name:text`. */
function pairs(text: string | undefined): [string, string][] {
  return (text ?? '')
    .split(',')
    .filter((pair) => pair !== '')
    .map((pair) => [pair.split(':')[0] ?? '', pair.split(':')[1] ?? ''])
}

function describeRecord(record: CoordinatorRecord): string {
  switch (record.kind) {
    case 'groupMetadata': {
      const { groupId, value } = record
      if (!value) return `tombstone of group ${groupId}`
      const members = value.members.map(
        (one) =>
          `${one.memberId}${one.groupInstanceId === null ? '' : `/${one.groupInstanceId}`}:${one.subscription.toString()}:${one.assignment.toString()}`,
      )
      return `group ${groupId} generation=${value.generation} ${value.protocolType}/${value.protocol} leader=${value.leader} [${members.join(' ')}]`
    }
    case 'offsetCommit':
      return `offset of ${record.groupId} for ${record.topic}: ${record.value?.offset ?? 'none'}`
    default:
      return record.kind
  }
}

function describeDescribed(response: GroupResponse<'describeGroup'>): string {
  const members = response.members.map(
    (one) => `${one.memberId}:${one.memberMetadata.toString()}:${one.memberAssignment.toString()}`,
  )
  return `is ${response.groupState} ${response.error} ${response.protocolType || '-'}/${response.protocolData || '-'} [${members.join(' ')}]`
}
