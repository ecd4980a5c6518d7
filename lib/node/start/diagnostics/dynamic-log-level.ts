/** Applies changes of `samsa.log.level` to a running node. */
import type { LogLevel } from '../../../common/log-levels.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import type { Quorum } from '../../quorum/types.ts'
import type { NodeContext } from '../context.ts'
import { effectiveConfig } from '../settings.ts'

/** Follows the config until the node stops. A level from `broker-loggers` lasts until the config changes again. */
export function followLogLevel({ config, settings, logger, shutdown }: NodeContext, quorum: Quorum): void {
  const configOf = effectiveConfig(settings.nodeId, config)
  let applied = config['samsa.log.level']
  const apply = (image: MetadataImage): void => {
    const level = configOf(image)['samsa.log.level']
    if (level === applied) return
    applied = level
    logger.control?.levels.set('root', level as LogLevel)
    logger.info({ to: level }, 'log level changed')
  }
  apply(quorum.image)
  shutdown.push(quorum.subscribe((delta, image) => delta.configs.size > 0 && apply(image)))
}
