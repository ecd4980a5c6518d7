/**
 * Switches the store to format 4 once the cluster's upgrade is finalized. Every new directory starts in format 3,
 * because a node that joins a cluster before that must be able to roll back with the others.
 */
import type { Timer } from '../../../common/deps.ts'
import type { Millis } from '../../../common/ids.ts'
import { isStoreUpgradeFinalized } from '../../controller/features.ts'
import type { Quorum } from '../../quorum/types.ts'
import { StorageError, type Store } from '../../../../storage/types.ts'
import type { NodeContext } from '../context.ts'

const retryMs: Millis = 10_000

/** Upgrades the store now or once the upgrade is finalized, and retries while the disk is full. */
export function upgradeStoreWhenFinalized(store: Store, quorum: Quorum, context: NodeContext): void {
  const { clock, logger, shutdown, fail, limits } = context
  if (store.layout().format === 4) return
  let timer: Timer | undefined
  const upgrade = (): void =>
    void store.upgradeFormat().then(
      () => logger.info({ unmigratedBytes: store.layout().unmigratedBytes }, 'the store has switched to format 4'),
      (error: Error) => {
        if (shutdown.hasBegun) return
        if (!(error instanceof StorageError && error.kind === 'full')) return fail(error)
        logger.warn({ error: error.message }, 'could not switch the store to format 4; retrying')
        timer = clock.after(retryMs, upgrade)
      },
    )
  const check = (): void => {
    if (isStoreUpgradeFinalized(quorum.image)) timer ??= clock.after(limits?.storeUpgradeDelayMs ?? 0, upgrade)
  }
  shutdown.push(() => timer?.cancel())
  shutdown.push(quorum.subscribe(check))
  check()
}
