/** Tests that each place has the faults that the table promises. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { faultsIn, faultTable, repairs } from '../../lib/common/fault-table.ts'
import { makeProgram } from '../../lib/tools/cli/program.ts'
import { act } from '../../lib/tools/testing/chaos.ts'
import { faultKinds, simulatedAs } from '../cluster-simulation/partial-faults/faults.ts'
import { assertRejects } from '../support/assertions.ts'

t.test('the simulator has a row for each of its faults, and no other rows', async (t) => {
  t.strictSame(Object.keys(simulatedAs), faultsIn('simulator'))
  t.strictSame(Object.values(simulatedAs).flat().sort(), faultKinds.map(({ name }) => name).sort())
})

t.test('the command line, its manual and the public type of test clusters have their faults', async (t) => {
  const commands = makeProgram()
    .commands.find((command) => command.name() === 'chaos')
    .commands.map((command) => command.name())
  const manual = readFileSync('docs/test/cluster-faults.md', 'utf8')
  t.strictSame(
    faultsIn('command').filter((kind) => !commands.includes(kind) || !manual.includes(kind)),
    [],
  )
  const [, deeds] = /type Deed =([^/]*)/.exec(readFileSync('lib/tools/testing/index.ts', 'utf8'))
  t.strictSame(deeds.match(/[a-z-]+/g).sort(), [...faultsIn('command', 'testCluster'), ...repairs].sort())
})

t.test('a test cluster injects each fault with its direction', async (t) => {
  const injected = async (action, target, options = {}) => {
    const faults = []
    const node = (id) => [id, { quorum: { epoch: id }, faults: { inject: ([fault]) => faults.push({ id, ...fault }) } }]
    const nodes = { ids: [1, 2, 3], running: new Map([1, 2, 3].map(node)), faultRoles: new Map() }
    await act(
      { ...nodes, isVoter: () => true, rackOf: () => undefined, stateOf: () => 'running' },
      action,
      target,
      options,
    )
    return faults
  }
  for (const kind of faultsIn('command', 'testCluster').filter((name) => 'fault' in faultTable[name]))
    t.equal((await injected(kind, kind === 'link' ? '1,2' : '1', faultTable[kind].needs)).length, 1, kind)
  t.strictSame(await injected('link', '2,3', { oneWay: true }), [{ id: 2, kind: 'cut', peers: [3], direction: 'out' }])
  t.strictSame(await injected('isolate', '2', { in: true }), [{ id: 2, kind: 'cut', peers: 'all', direction: 'in' }])
  t.strictSame(await injected('link', '2,3', { reject: true }), [
    { id: 2, kind: 'reject', peers: [3], direction: 'both' },
  ])
  await assertRejects(t, injected('link', '2,3', { reject: true, loss: '5%' }), {
    message: /cannot be combined with "loss"/,
  })
  await assertRejects(t, injected('link', '2'), { message: /a link has two different nodes/ })
  await assertRejects(t, injected('cpu-slow', '2'), { message: /needs nodes with their own processes/ })
})
