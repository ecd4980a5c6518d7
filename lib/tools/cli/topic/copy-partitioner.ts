/** Chooses the partitioner of `samsa topic copy`, and asks the user if the keys do not show it. */
import { createInterface } from 'node:readline/promises'
import { exit, Failure, usageFailure } from '../../common/failure.ts'
import type { CopyJob } from '../../topic-copy/job.ts'
import type { KeyEvidence, Partitioner } from '../../topic-copy/partitioners.ts'
import { say } from '../shared/output.ts'

/** The names of the partitioners in messages. */
export const partitionerNames: Readonly<Record<Partitioner, string>> = {
  murmur2: "murmur2 (Java's partitioner)",
  crc32: "crc32 (librdkafka's partitioner)",
}

const doubts = {
  onePartition: 'it has only one partition',
  noKeys: 'the sampled records have no keys',
  tooFewKeys: 'its keys are not enough to tell',
  neither: 'its keys follow neither murmur2 nor crc32',
} as const

const choices = [
  "murmur2 is the default of Java, kafkajs, franz-go and Samsa's own client.",
  "crc32 is the default of librdkafka, and so of kcat and Confluent's clients for Python, Go and .NET.",
].join('\n')

/** Returns the partitioner for the target. `named` comes from the flag or from an earlier run. Throws Failure. */
export async function choosePartitioner(
  job: CopyJob,
  { verdict }: KeyEvidence,
  named: Partitioner | undefined,
): Promise<Partitioner> {
  if (verdict === 'murmur2' || verdict === 'crc32') {
    if (named !== undefined && named !== verdict)
      job.onWarning(
        `the keys of "${job.source}" follow ${verdict}, so the producers of "${job.target}" must change to ${named}.`,
      )
    return named ?? verdict
  }
  if (named !== undefined) return named
  // Both partitioners choose the only partition.
  if (job.partitions === 1) return 'murmur2'
  const problem = `cannot detect the partitioner of topic "${job.source}": ${doubts[verdict]}.`
  if (!process.stdin.isTTY)
    throw usageFailure(
      problem,
      `Name the partitioner of its producers with --partitioner murmur2 or --partitioner crc32.\n${choices}`,
    )
  say(`samsa: ${problem}\n${choices}`)
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  const closed = new Promise<string>((resolve) => terminal.once('close', () => resolve('')))
  const question = terminal.question('Which partitioner will the producers use? [murmur2/crc32] ').catch(() => '')
  const answer = (await Promise.race([question, closed])).trim().toLowerCase()
  terminal.close()
  if (answer === 'murmur2' || answer === 'crc32') return answer
  throw new Failure(exit.failed, 'nothing was changed, because no partitioner was chosen.')
}
