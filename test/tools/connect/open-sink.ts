/** Opens a sink as a task does, but without a worker. */
import { systemClock } from '../../../lib/common/system-deps.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { settingValues } from '../../../lib/tools/connect/settings.ts'
import { Task } from '../../../lib/tools/connect/task.ts'
import type { Sink, SinkDefinition } from '../../../lib/tools/connect/types.ts'

/** `callbacks` has the task's `reject`, and optionally its `done`. */
export function openSink(definition: SinkDefinition, config: Record<string, string>, callbacks): Promise<Sink> {
  const texts = new Map(Object.entries(config))
  const task = { name: 'test', task: 0, logger: silentLogger, clock: systemClock, report() {}, warn() {}, done() {} }
  return definition.open({ ...task, config: settingValues(definition.settings, texts), texts, ...callbacks })
}

/** Creates the converters and transforms of a task that has no cluster. */
export function openTask(config: Record<string, string>): Task {
  const texts = new Map(Object.entries({ 'connector.class': 'test', ...config }))
  const connect = () => ({ deps: { clock: systemClock }, onClose() {} })
  return new Task({ texts, logger: silentLogger, warn() {}, connect }, { usesTypes: true })
}
