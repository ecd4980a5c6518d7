/** Runs the scripts in scripts/, whose README describes the commands. */
import { DeliveryState } from '../../../../lib/node/coordinator/share/delivery/delivery-state.ts'
import { testScripts } from '../../../support/scripts.ts'
import { Coordinator } from './stage.ts'

const stateNames = ['available', 'acquired', 'acknowledged', 'archiving', 'archived']
const text = ({ firstOffset, lastOffset }) =>
  firstOffset === lastOffset ? `${firstOffset}` : `${firstOffset}-${lastOffset}`

function range(word: string) {
  const [firstOffset, lastOffset = firstOffset] = word.split('-').map((part) => parseInt(part))
  return { firstOffset, lastOffset }
}

function open() {
  const rules = { lockDurationMs: 30_000, deliveryLimit: 5, maxLocks: 2000, allowsRenewal: true }
  const coordinator = new Coordinator()
  let [batches, nowMs, leaderEpoch] = [[], 0, 0]
  coordinator.call('create', { stateEpoch: 1, startOffset: 0 })
  const load = () => new DeliveryState(coordinator.call('read', { leaderEpoch: ++leaderEpoch, startOffset: -1 }).state)
  let delivery = load()
  const commands = {
    set: (name, value) => void (rules[name] = JSON.parse(value)),
    log: (...words) => void (batches = words.map((word) => ({ ...range(word), isHidden: word.endsWith('!') }))),
    fetch: (member, maxRecords = '500', mode) => {
      const from = delivery.nextFetchOffset(rules)
      const request = {
        from,
        batches,
        maxRecords: Number(maxRecords),
        isExact: mode === 'exact',
        hasOtherRecords: false,
      }
      const acquired = from === undefined ? [] : delivery.acquire(member, request, rules, nowMs).acquired
      return `${member}: ${acquired.map((each) => `${text(each)} x${each.deliveryCount}`).join(', ') || 'nothing'}`
    },
    ack: (member, type, offsets, ...reason) => {
      const ack = { ...range(offsets), type, reason: reason.join(' ') || undefined }
      const refusal = delivery.acknowledge(member, [ack], rules, nowMs)
      return refusal && `${member}: ${refusal.error}`
    },
    close: (member) => delivery.releaseMember(member, rules),
    wait: (ms) => delivery.expireLocks(rules, (nowMs += Number(ms))),
    'delete-records': (offset) => void delivery.advanceToLogStart(Number(offset)),
    'dead-letters': () =>
      delivery.archivingRanges(rules).map((each) => {
        delivery.archive(each, 'deadLettered')
        return `dead letter ${text(each)} x${each.deliveryCount}: ${each.reason}`
      }),
    store: () => {
      coordinator.call('write', { ...delivery.progress(), stateEpoch: 1, leaderEpoch })
      const { startOffset, stateBatches, deadLettered, expired } = coordinator.call('summary', {}).state
      const stored = stateBatches.map(
        (each) => `, ${text(each)} ${stateNames[each.deliveryState]} x${each.deliveryCount}`,
      )
      return `stored: start ${startOffset}${stored.join('')}; ${deadLettered} dead-lettered, ${expired} expired`
    },
    failover: () => void (delivery = load()),
  }
  return {
    run: (line: string) => {
      const [name, ...words] = line.split(' ')
      return [commands[name](...words) ?? []].flat()
    },
  }
}

testScripts('share partition scripts', 'test/node/coordinator/share/scripts', open)
