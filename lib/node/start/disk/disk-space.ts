/** Measures the volume of the data directory. */
import { statfs } from 'node:fs/promises'
import type { DiskSpace } from '../../server/handler.ts'
import type { BrokerContext } from '../context.ts'

/**
 * Returns the disk space. While writes fail, no space is usable even if statfs reports free blocks, because statfs
 * ignores quotas and inodes.
 */
export async function diskSpace({ storage = 'disk', settings, store }: BrokerContext): Promise<DiskSpace> {
  if (storage !== 'disk') return { totalBytes: -1, usableBytes: -1 }
  const { bsize, blocks, bavail } = await statfs(settings.dataDir)
  return { totalBytes: bsize * blocks, usableBytes: store.logs.state === 'full' ? 0 : bsize * bavail }
}
