/** Fuzzes a node that counts its operations. frames.bench.ts measures its turns in milliseconds. */
import t from 'tap'
import { chooseSeed } from '../support/seed.ts'
import { fuzzNode } from './frames.ts'

const maxOperations = 1_000_000

t.test('a node survives mutated frames', async (t) => {
  const longest = await fuzzNode(t, chooseSeed(), 'operations')
  t.ok(longest <= maxOperations, `the longest turn has ${longest || 'few'} operations; the limit is ${maxOperations}`)
})
