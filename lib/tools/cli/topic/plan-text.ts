/** Formats the plan of `samsa topic apply`. */
import { plural } from '../../../common/quantities.ts'
import { table } from '../shared/output.ts'
import type { Step } from '../../topic-changes/plan.ts'
import { isSameValue } from '../../topic-changes/config-values.ts'

/** Formats the steps as a table with one row per change. */
export function planTable(steps: readonly Step[]): string {
  return table(
    ['CHANGE', 'TOPIC', 'WHAT'],
    steps.map((step) => [
      step.kind === 'create' || step.kind === 'delete' ? step.kind : 'alter',
      step.topic,
      describeStep(step),
    ]),
  )
}

function describeStep(step: Step): string {
  switch (step.kind) {
    case 'create':
      return [
        step.partitions === null ? 'default partitions' : plural(step.partitions, 'partition'),
        step.replicas === null ? 'default replicas' : plural(step.replicas, 'replica'),
        ...Object.entries(step.configs).map(([name, value]) => `${name}=${value}`),
      ].join(', ')
    case 'delete':
      return 'with all its records'
    case 'partitions':
    case 'replicas':
      return `${step.kind}: ${step.from} → ${step.to}`
    case 'schema':
      return `schema: register ${step.file} in ${step.isImport === true ? 'the shared ' : ''}subject "${step.subject}"`
    case 'config':
      if (step.from !== null && step.to !== null && isSameValue(step.from, step.to))
        return `${step.name}: ${step.from} (inherited) → ${step.to}`
      return `${step.name}: ${step.from ?? 'not set'} → ${step.to ?? 'default'}`
  }
}
