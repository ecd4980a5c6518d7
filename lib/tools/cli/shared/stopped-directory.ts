/** Opens the data directory of a stopped node for a command. */
import { messageOf } from '../../../common/errors.ts'
import { isNodeDirectory, openStoppedNode, type StoppedNode } from '../../../node/start/disk/stopped-node.ts'
import { StartError } from '../../../common/start-error.ts'
import { exit, Failure, failureOfLines } from '../../common/failure.ts'

/**
 * Runs `work` on the directory. `ifRunning` is the advice if a node has it open. A command that only reads passes
 * `inspectStoppedNode` as `open`. Throws Failure.
 */
export async function withStoppedNode<T>(
  directory: string,
  work: (node: StoppedNode) => Promise<T>,
  ifRunning = 'Stop the node first.',
  open: (directory: string) => Promise<StoppedNode> = openStoppedNode,
): Promise<T> {
  if (!(await isNodeDirectory(directory))) {
    throw new Failure(exit.notFound, `directory "${directory}" is not the data directory of a node.`, {
      advice: 'Specify the directory of one node, such as .samsa/node-1.',
    })
  }
  const node = await open(directory).catch((error: unknown) => {
    if (error instanceof Error && 'kind' in error && error.kind === 'locked')
      throw new Failure(exit.conflict, `the node of directory "${directory}" is running.`, {
        advice: ifRunning,
        cause: error,
      })
    throw new Failure(exit.failed, `cannot open the data in "${directory}": ${messageOf(error)}`, { cause: error })
  })
  try {
    return await work(node)
  } catch (error) {
    throw error instanceof StartError ? failureOfLines(exit.failed, error) : error
  } finally {
    await node.close()
  }
}
