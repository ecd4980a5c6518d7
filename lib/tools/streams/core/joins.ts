/** Stream-table joins and windowed stream-stream joins. */
import { ownDelay } from './delays.ts'
import { defaultGraceMs, type Step, type StepOf } from './graph.ts'
import { type BufferedRecord, JoinBuffer, parseChunkKey } from './join-buffer.ts'
import { readableJson } from './state-format.ts'
import { type Side, StepTime } from './step-time.ts'
import {
  closeInBatches,
  type Context,
  contextAt,
  type Operator,
  type Receive,
  rowReader,
  type OperatorHost,
} from './steps.ts'
import { UnmatchedRecords } from './unmatched-records.ts'
import { afterGrace, type Problem } from './warnings.ts'

/** Creates a stream-table join, which looks up the table row for each record's key. */
export function joinStep(
  { from, isLeft, merge }: StepOf<'join'>,
  next: Receive,
  { state, joinedTables, unmatched, warn }: OperatorHost,
): Operator {
  const table = from[1] as Step
  const read = rowReader(table)
  const source = joinedTables.get(table.name)
  const dropped = noMatch(table.name)
  const receive: Receive = (value, about) => {
    const { key } = about
    const row = key === null ? undefined : source ? source.rowFor(key, about) : state.get(table.name, 0, key)
    if (row === undefined) unmatched()
    if (row !== undefined || isLeft) next(merge(value, row === undefined ? undefined : read(row)), about)
    else warn(dropped, about)
  }
  return { receive: [receive, () => undefined] }
}

function noMatch(name: string): Problem {
  return {
    summary: `had no match in "${name}"`,
    remedy: 'An inner join drops such records, and a left join keeps them.',
  }
}

/**
 * Creates a stream-stream join. A record's window closes `withinMs` plus the grace period after its time. The window of
 * its latest possible partner closes another `withinMs` later, so the record is kept until then, as in Kafka Streams.
 */
export function joinWithinStep(
  step: StepOf<'joinWithin'>,
  delayMs: number,
  next: Receive,
  host: OperatorHost,
): Operator {
  const { name, isLeft, withinMs, graceMs = defaultGraceMs, lateTopic, merge } = step
  const retentionMs = ownDelay(step)
  const [tooLate, dropped] = [afterGrace(name, graceMs, lateTopic), noMatch(name)]
  const noKey = { summary: `had no key for "${name}"`, remedy: 'To join such records, give them a key with keyBy.' }
  const time = new StepTime(name, delayMs, host, 'updates')
  const buffer = new JoinBuffer(name, withinMs, host.state)
  const emitUnmatched = (value: unknown, about: Context): void => {
    host.unmatched()
    if (isLeft) next(merge(value, undefined), about)
    else host.warn(dropped, about)
  }
  const unmatched = new UnmatchedRecords(buffer, time, (key, record) => {
    const about = contextAt(name, key, record.time)
    host.attempt(readableJson(record.value), about, () => emitUnmatched(record.value, about))
  })
  const receive = (side: Side, value: unknown, about: Context): void => {
    const { key } = about
    if (key === null) return side === 0 ? emitUnmatched(value, about) : host.warn(noKey, about)
    const otherSide = side === 0 ? 1 : 0
    time.reach(about, side)
    const [ownTime, otherTime] = [time.seenBy(about, side), time.seenBy(about, otherSide)]
    const from = Math.max(about.time - withinMs, otherTime - retentionMs + 1)
    const matches = match(
      buffer,
      otherSide,
      key,
      [from, about.time + withinMs],
      (other) => (side === 0 ? step.matches?.(value, other) : step.matches?.(other, value)) ?? true,
    )
    const record = { time: about.time, value, isMatched: matches.length > 0 }
    const chunk = about.time + retentionMs <= ownTime ? undefined : buffer.append(side, key, record)
    for (const other of matches) {
      const latest = Math.max(about.time, other.time)
      const merged = side === 0 ? merge(value, other.value) : merge(other.value, value)
      next(merged, { ...about, time: latest, seen: latest, window: undefined })
    }
    if (record.isMatched) return
    const behindMs = Math.max(ownTime, otherTime) - about.time
    if (behindMs >= retentionMs) host.late(value, about, tooLate, behindMs)
    if (side === 1) return
    if (chunk !== undefined && about.time >= time.closedTo) unmatched.add(about.time, key, chunk)
    else if (isLeft || behindMs < retentionMs) emitUnmatched(value, { ...about, window: undefined })
  }
  const expire = expiry(step, buffer, time, host)
  return {
    receive: [(value, about) => receive(0, value, about), (value, about) => receive(1, value, about)],
    advance: (taskTime) => {
      time.advance(taskTime)
      return unmatched.close(taskTime - withinMs - graceMs) && expire(taskTime)
    },
    flush: (idleTime) => unmatched.flush(idleTime - withinMs - graceMs),
    save: time.save,
  }
}

/** Returns the function that deletes the chunks whose side has passed their retention. */
function expiry(
  step: StepOf<'joinWithin'>,
  buffer: JoinBuffer,
  time: StepTime,
  host: OperatorHost,
): (taskTime: number) => boolean {
  const { name, withinMs } = step
  const retentionMs = ownDelay(step)
  let expiredTo = 1
  return closeInBatches(
    (taskTime) => {
      // The extra half window lets both sides pass the bucket, so that it is normally read only once.
      const to = buffer.bucketAt(taskTime - retentionMs - withinMs / 2)
      if (to <= expiredTo) return []
      const entries = buffer.range(1, to)
      if (entries !== undefined) expiredTo = to
      return entries
    },
    ({ bucket, key }) => {
      if (bucket < buffer.bucketAt(time.now(parseChunkKey(key).side) - retentionMs))
        host.state.delete(name, bucket, key)
    },
  )
}

/** Returns a key's records with times from `from` to `to` inclusive, and marks left records as matched. */
function match(
  buffer: JoinBuffer,
  side: Side,
  key: string,
  [from, to]: readonly [number, number],
  accepts: (value: unknown) => boolean,
): readonly BufferedRecord[] {
  const matches: BufferedRecord[] = []
  for (let bucket = buffer.bucketAt(from); bucket <= buffer.bucketAt(to); bucket++)
    buffer.visit(bucket, side, key, (waiting) => {
      const inRange = waiting.filter(({ time, value }) => time >= from && time <= to && accepts(value))
      matches.push(...inRange)
      if (side === 1 || inRange.every(({ isMatched }) => isMatched)) return false
      for (const other of inRange) other.isMatched = true
      return true
    })
  return matches
}
