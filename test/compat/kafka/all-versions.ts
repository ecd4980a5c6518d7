/** The scenario that sends the sample request of every API in every version. */
import { listGroups } from '../../../lib/protocol/schemas/16-list-groups.ts'
import { samples } from '../../node/server/samples.ts'
import type { Scenario } from './session.ts'

export const allVersions: Scenario = async (session) => {
  // ListGroups goes first, because the states of the groups that other samples create change as their sessions expire.
  const ordered = samples.toSorted((a, b) => Number(b.api === listGroups) - Number(a.api === listGroups))
  for (const { api, send } of ordered) {
    for (let version = api.versions.min; version <= api.versions.max; version++) {
      const topic = await session.topic(`${api.name}.${version}`)
      const response = await send(session, version, topic).catch((error: unknown) => ({ failure: String(error) }))
      session.record(`${api.name} ${version}`, response)
    }
  }
}
