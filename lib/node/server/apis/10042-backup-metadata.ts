/** BackupMetadata (10042), version 0, a Samsa extension. The response includes the stored keys of all SCRAM users. */
import {
  type Configs,
  type ExportedMetadata,
  type ExportedSettings,
  type ExportedTopic,
  inheritedConfigs,
} from '../../../common/backup.ts'
import { errorCode } from '../../../common/errors.ts'
import { effectiveTopicConfigs } from '../../../config/effective.ts'
import { isInternalTopic } from '../../../config/internal-topics.ts'
import { backupMetadata } from '../../../protocol/schemas/10042-backup-metadata.ts'
import { configKey, type MetadataImage } from '../../metadata/image.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { entityFields } from './shared/client-quotas.ts'
import { maintenanceConfig } from '../../../common/maintenance.ts'
import { layersOf } from './shared/configs.ts'

export function backupMetadataApi(services: Services): ApiHandler {
  const { quorum, clusterId } = services
  return defineApi({
    schema: backupMetadata,
    handle(_, context) {
      requireCluster(context, 'alter')
      const { image } = quorum
      const { endOffset } = image
      const epochs = services.metadataEpochs().filter(({ startOffset }) => startOffset < endOffset)
      const metadata: ExportedMetadata = {
        clusterId,
        topics: topicsOf(image),
        settings: settingsOf(image),
        lineage: { epochs, endOffset },
        topicDefaults: topicDefaultsOf(services),
      }
      return { errorCode: 0, document: Buffer.from(JSON.stringify(metadata)) }
    },
    errorResponse: (_, error, errorMessage) => ({
      errorCode: errorCode(error),
      errorMessage,
      document: Buffer.alloc(0),
    }),
  })
}

function topicDefaultsOf(services: Services): Configs {
  const configs = effectiveTopicConfigs(new Map(), layersOf(services), Object.keys(inheritedConfigs))
  return Object.fromEntries(configs.flatMap(({ name, value }) => (value === null ? [] : [[name, value]])))
}

function topicsOf({ topicsById, configs }: MetadataImage): readonly ExportedTopic[] {
  return Array.from(topicsById.values(), ({ name, topicId, partitions }) => ({
    name,
    topicId,
    isInternal: isInternalTopic(name),
    replicas: partitions.reduce(
      (most, { replicas, removingReplicas }) => Math.max(most, replicas.length - removingReplicas.length),
      1,
    ),
    leaders: partitions.map(({ leader }) => leader),
    configs: Object.fromEntries(configs.get(configKey('topic', name)) ?? []),
  }))
}

function settingsOf({ configs, security }: MetadataImage): ExportedSettings {
  const groupPrefix = configKey('group', '')
  return {
    // Maintenance mode is a temporary state of one node, which a restored cluster must not inherit.
    clusterConfigs: Object.fromEntries(
      [...(configs.get(configKey('broker', '')) ?? [])].filter(([name]) => name !== maintenanceConfig),
    ),
    groupConfigs: [...configs]
      .filter(([key]) => key.startsWith(groupPrefix))
      .map(([key, values]) => ({ groupId: key.slice(groupPrefix.length), configs: Object.fromEntries(values) })),
    credentials: [...security.credentials.values()],
    acls: [...security.acls.values()],
    quotas: Array.from(security.quotas.values(), ({ entity, values }) => ({
      entity: entityFields(entity),
      values: Object.fromEntries(values),
    })),
  }
}
