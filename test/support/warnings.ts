/** Collects the warnings that Samsa's libraries emit. */
import { setImmediate as nextTurn } from 'node:timers/promises'

/** Returns the messages of the warnings that are emitted while `work` runs. */
export async function warningsOf(work: () => unknown): Promise<readonly string[]> {
  const messages: string[] = []
  const collect = ({ name, message }: Error): void => void (name === 'SamsaWarning' && messages.push(message))
  process.on('warning', collect)
  try {
    await work()
    await nextTurn()
    return messages
  } finally {
    process.off('warning', collect)
  }
}
