/** Copies the records below one cut. A partition that fails keeps its progress, and does not stop the others. */
import type { Connection } from '../../client/connection.ts'
import { checkCode, isTransient } from '../../client/errors.ts'
import { cutExpiryMs, otherRecordsText } from '../../common/backup.ts'
import { errorName } from '../../common/errors.ts'
import { partitionKey } from '../../common/ids.ts'
import { forEachLimited } from '../../io/concurrency.ts'
import { backupRead } from '../../protocol/schemas/10041-backup-read.ts'
import { exit, Failure } from '../common/failure.ts'
import { type Cut, reasonOf } from './cut.ts'
import type { ExtentWriter } from './extents.ts'
import { withoutRange } from './gaps.ts'
import { emptyPartition, type SavedPartition, type SavedTopic, sizeOf } from './manifest.ts'
import { PartitionCopy } from './partition-copy.ts'

const concurrentBrokers = 3
const maxPartitionsPerRead = 512

/** Called after each read. The next read waits for the result. */
type Copied = (records: number, bytes: number) => Promise<void>

type Copy = Pick<PartitionCopy, 'saved'>

/**
 * Keeps the earlier records of an offline partition, and marks everything after them as missing. That includes the
 * earlier tail, because it lacks the transactions that were open then, and they may have committed since.
 */
function offlineCopy(earlier: SavedPartition = emptyPartition): Copy {
  const { copiedTo } = earlier
  const gaps = withoutRange(earlier.gaps, copiedTo, Infinity) ?? []
  return {
    saved: {
      ...earlier,
      endOffset: copiedTo,
      tail: [],
      gaps: [...gaps, { from: copiedTo, to: null, reason: 'offline' }],
    },
  }
}

/** One attempt to complete a backup. */
export class CopyRound {
  readonly #cut: Cut
  readonly #writer: ExtentWriter
  readonly #topics: readonly (Omit<SavedTopic, 'partitions'> & { readonly copies: readonly Copy[] })[]
  /** The copies of the partitions that are online. */
  readonly #active: readonly PartitionCopy[]
  /** An estimate of the bytes to copy. */
  readonly expectedBytes: number
  /** The partitions whose logs have other records than their earlier copies. */
  readonly diverged: string[] = []
  #obstacle: string | undefined

  constructor(cut: Cut, earlier: readonly SavedTopic[], writer: ExtentWriter) {
    const earlierById = new Map(earlier.map(({ topicId, partitions }) => [topicId, partitions]))
    this.#cut = cut
    this.#writer = writer
    this.#topics = cut.topics.map(({ name, topicId, replicas, configs, leaders }) => {
      const copies = leaders.map((_, partition) => {
        const offsets = cut.partitions.get(partitionKey({ topicId, partition }))
        const saved = earlierById.get(topicId)?.[partition]
        return offsets === undefined ? offlineCopy(saved) : new PartitionCopy(`${name}/${partition}`, offsets, saved)
      })
      return { name, topicId, replicas, configs, copies }
    })
    this.#active = this.#topics.flatMap(({ copies }) => copies.filter((copy) => copy instanceof PartitionCopy))
    this.expectedBytes = this.#active.reduce(
      (sum, copy) => sum + Math.max(0, copy.cut.sizeBytes - sizeOf(copy.saved.extents).bytes),
      0,
    )
  }

  /** The records that were passed to the writer so far. */
  get topics(): readonly SavedTopic[] {
    return this.#topics.map(({ copies, ...topic }) => ({ ...topic, partitions: copies.map(({ saved }) => saved) }))
  }

  /** Returns undefined if all readable records were copied, and otherwise the reason why a new cut is needed. */
  async run(copied: Copied): Promise<string | undefined> {
    const { connections } = this.#cut
    // Empty reads keep the cut from expiring. Their errors are ignored, because the next real read would fail too.
    const renew = (): void => connections.forEach((connection) => void read(connection, []).catch(() => undefined))
    const renewals = setInterval(renew, cutExpiryMs / 4)
    try {
      await forEachLimited(connections, concurrentBrokers, (connection) =>
        this.#copyFrom(connection, copied).catch((error: unknown) => {
          if (!isTransient(error)) throw error
          this.#obstacle ??= reasonOf(error)
        }),
      )
    } finally {
      clearInterval(renewals)
      for (const connection of connections) connection.close()
    }
    if (this.#obstacle === undefined) this.#requireComplete()
    return this.#obstacle
  }

  /** Throws Failure unless every copy, with its gaps, covers exactly the offsets that its partition has in the cut. */
  #requireComplete(): void {
    for (const { name, cut, saved } of this.#active) {
      if (saved.startOffset === cut.startOffset && saved.endOffset === cut.endOffset) continue
      const [has, needs] = [saved, cut].map(({ startOffset, endOffset }) => `${startOffset} to ${endOffset}`)
      throw new Failure(exit.failed, `the copy of ${name} covers the offsets ${has}, but the partition has ${needs}.`, {
        advice: 'No backup was created. Run the command again with --full, and please report this bug.',
      })
    }
  }

  async #copyFrom(connection: Connection, copied: Copied): Promise<void> {
    const queue = this.#active.filter(({ cut }) => cut.connection === connection)
    // Brokers suspend a partition's retention until it is copied, so copy the small partitions first.
    queue.sort((a, b) => a.cut.sizeBytes - b.cut.sizeBytes)
    let count = maxPartitionsPerRead
    while (queue.length > 0) {
      await this.#writer.room()
      const results = await read(connection, queue.slice(0, count))
      count = Math.min(2 * results.length, maxPartitionsPerRead)
      for (const [index, copy] of queue.splice(0, results.length).entries()) {
        const result = results[index] as (typeof results)[number]
        const error = errorName(result.errorCode)
        if (error === 'NONE') {
          const records = copy.add(result, this.#writer)
          if (records === undefined) {
            // The broker may have released the partition after this read, so the new copy needs a new cut.
            this.#obstacle ??= `a gap of ${copy.name} is readable again, so that partition is copied again`
            continue
          }
          await copied(records, result.batches.length)
        } else if (error === 'KAFKA_STORAGE_ERROR') copy.skip(result.errorMessage, this.#writer)
        else if (error === 'OFFSET_OUT_OF_RANGE' && copy.position.continuesAt >= 0) {
          if (result.errorMessage?.endsWith(otherRecordsText) === true) this.diverged.push(copy.name)
          copy.restart()
        } else {
          this.#obstacle ??= result.errorMessage ?? error
          continue
        }
        if (!copy.isDone) queue.unshift(copy)
      }
    }
  }
}

async function read(connection: Connection, copies: readonly PartitionCopy[]) {
  const partitions = copies.map(({ position }) => position)
  const response = await connection.request(backupRead, { partitions }, { unadvertised: true })
  checkCode(response.errorCode, connection.address, response.errorMessage, { operation: 'alter' })
  return response.partitions
}
