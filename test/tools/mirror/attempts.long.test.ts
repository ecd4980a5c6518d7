/**
 * Draws histories of migrations, rollbacks, mistakes and kills. Exit code 0 must mean equal logs, and the advice
 * must lead to a finished migration in which a group has processed every record.
 */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { forEachLimited } from '../../../lib/io/concurrency.ts'
import { startChild } from '../../support/children.ts'
import { runCommand } from '../../support/commands.ts'
import { program } from '../../support/node-process.ts'
import { chooseSeed, repeatRoundCommand, rounds, type Seeded, seeded } from '../../support/seed.ts'
import { until } from '../../support/waiting.ts'
import { followAdvice } from './advice.ts'
import { configOf, logOf, openTransaction, startSide } from './clusters.ts'

const sides = { old: await startSide(t), new: await startSide(t) }
type Side = keyof typeof sides

class History {
  readonly trace: string[] = []
  /** The sides on which a transaction was open during a command. */
  readonly overlaps = new Set<string>()
  readonly #random: Seeded
  /** A separate source, so that overlaps do not change the other steps of a seed. */
  readonly #overlapRandom: Seeded
  readonly #topics: Record<Side, string>
  readonly #group: string
  #producer: Side = 'old'
  #consumer: Side = 'old'
  #written: string[] = []
  #processed: string[] = []
  /** After writes to both clusters, the order of records changes, and the group may repeat some. */
  #wasSplit = false

  constructor(seed: number) {
    this.#random = seeded(seed)
    this.#overlapRandom = seeded(seed + 2 ** 30)
    this.#topics = { old: `topic-${seed}`, new: `topic-${seed}` }
    this.#group = `readers-${seed}`
  }

  async play(): Promise<void> {
    const steps = {
      old: ['mirror', 'moveConsumer', 'reset', 'recreate', 'cutOver', 'cutOver', 'cutOver'],
      new: ['mirror', 'strayWrite', 'reset', 'rollBack', 'rollBack', 'rollBack'],
    } as const
    await sides.old.admin.createTopic(this.#topics.old)
    for (let step = 0; step < 7; step++) {
      for (let writes = this.#random.below(3); writes > 0; writes--) await this.#write(this.#producer)
      await this.#consume(this.#random.below(4))
      const name = this.#random.pick(steps[this.#producer])
      this.trace.push(name)
      await this[name]()
      if (this.#overlapRandom.below(2) === 0) await this.#overlap()
    }
    await this.cutOver()
    await this.#write('new')
    await this.#consume(Infinity)
    this.#assertComplete(await this.#values('new'))
    this.#assertComplete(this.#wasSplit ? [...new Set(this.#processed)] : this.#processed)
  }

  mirror(): Promise<void> {
    return this.#forward('run', '--keep-offsets --exit-at-end')
  }

  async moveConsumer(): Promise<void> {
    await this.mirror()
    this.#consumer = 'new'
  }

  async cutOver(): Promise<void> {
    await this.#forward('cutover', '--yes --quiet-period 0.01')
    this.#producer = this.#consumer = 'new'
  }

  async rollBack(): Promise<void> {
    assert.equal((await followAdvice(this.#run, `mirror run ${this.#route('new', 'old')} --exit-at-end`)).code, 0)
    this.#producer = this.#consumer = 'old'
  }

  reset(): Promise<void> {
    return this.#forward('reset', '--yes')
  }

  strayWrite(): Promise<void> {
    this.#wasSplit = true
    return this.#write('old')
  }

  async recreate(): Promise<void> {
    await sides.old.admin.deleteTopic(this.#topics.old)
    await sides.old.admin.createTopic(this.#topics.old)
    await until('the offsets are deleted', async () => (await this.#committed('old')) === 0)
    ;[this.#written, this.#processed, this.#consumer, this.#wasSplit] = [[], [], 'old', false]
  }

  /** Tries to leave the producer's side in the middle of a transaction, which would lose that transaction. */
  async #overlap(): Promise<void> {
    const side = this.#producer
    const commands = { old: 'cutover --yes --quiet-period 0.01', new: 'reset --yes' }
    await this.#write(side, this.#overlapRandom.pick(['commit', 'abort']), async () => {
      const line = `mirror ${commands[side]} ${this.#route('old', 'new')} --timeout=60`
      const { code, stdout, stderr } = await runCommand(line.split(' '))
      this.trace.push(`$ ${line}\n${stdout}${stderr}exit ${code}`)
      this.overlaps.add(side)
      assert.notEqual(code, 0, 'a command has ignored an open transaction')
    })
  }

  async #forward(command: string, flags: string): Promise<void> {
    const attempt = () => followAdvice(this.#run, `mirror ${command} ${this.#route('old', 'new')} ${flags}`)
    const { code, stderr } = await attempt()
    if (code === 0) return
    // The target has the only remaining records of a topic that was cut over, and later deleted in the source.
    assert.ok(stderr.includes('--rename.') && this.trace.includes('recreate'))
    this.#topics.new += '-again'
    assert.equal((await attempt()).code, 0)
  }

  /** Runs a command, sometimes after a killed run of it, and checks what its success claims. */
  readonly #run = async (line: string) => {
    const words = [...line.split(' '), '--timeout=60']
    if (this.#random.below(6) === 0) {
      const child = await startChild(process.execPath, [program, ...words])
      await Promise.race([child.ended, delay(300 + this.#random.below(1000))])
      child.process.kill('SIGKILL')
      this.trace.push(`killed (${(await child.ended).code}): ${child.stderr()}`)
    }
    const result = await runCommand(words)
    this.trace.push(`$ ${line}\n${result.stdout}${result.stderr}exit ${result.code}`)
    if (result.code !== 0) return result
    if (words[1] === 'reset') this.#producer = this.#consumer = 'old'
    if (words[1] === 'cutover' || words.includes('--keep-offsets')) await this.#assertEqualLogs()
    else this.#assertComplete(await this.#values('old'))
    if (words[1] === 'cutover') assert.ok(!(await configOf(sides.new.client, this.#topics.new, 'samsa.restoring')))
    return result
  }

  async #assertEqualLogs(): Promise<void> {
    const [original, copy] = [await this.#log('old'), await this.#log('new')]
    if (this.#producer === 'old') assert.deepEqual(copy, original)
    else assert.deepEqual(copy.records.slice(0, original.records.length), original.records)
    this.#assertComplete(await this.#values('new'))
  }

  #assertComplete(values: readonly string[]): void {
    if (this.#wasSplit) assert.deepEqual(values.toSorted(), this.#written.toSorted())
    else assert.deepEqual(values, this.#written)
  }

  async #write(
    side: Side,
    kind = this.#random.pick(['plain', 'commit', 'abort']),
    meanwhile = async () => undefined,
  ): Promise<void> {
    const value = `v${this.trace.length}`
    this.trace.push(`write ${value} to ${side}: ${kind}`)
    await sides[side].client.metadata([this.#topics[side]])
    if (kind === 'plain') await sides[side].send(this.#topics[side], value)
    else {
      const transaction = await openTransaction(sides[side].client, this.#topics[side], value)
      await meanwhile()
      await transaction[kind]()
    }
    if (kind !== 'abort') this.#written.push(value)
    await sides[side].settled(this.#topics[side])
  }

  async #consume(count: number): Promise<void> {
    const side = this.#consumer
    const from = await this.#committed(side)
    const records = (await this.#log(side)).records.filter(({ offset }) => offset >= from).slice(0, count)
    this.#processed.push(...records.map(({ value }) => String(value)))
    this.trace.push(`read ${records.length} in ${side} from offset ${from}`)
    if (records.length > 0) await sides[side].commit(this.#group, this.#topics[side], records.at(-1).offset + 1)
  }

  async #committed(side: Side): Promise<number> {
    const offsets = await sides[side].admin.listGroupOffsets(this.#group)
    return offsets.find(({ topic }) => topic === this.#topics[side])?.nextOffset ?? 0
  }

  async #log(side: Side) {
    await sides[side].settled(this.#topics[side])
    return logOf(sides[side].client, this.#topics[side])
  }

  async #values(side: Side): Promise<readonly string[]> {
    return (await this.#log(side)).records.map(({ value }) => String(value))
  }

  #route(from: Side, to: Side): string {
    const [topic, copy] = [this.#topics[from], this.#topics[to]]
    const rename = topic === copy ? '' : ` --rename ${topic}=${copy}`
    return `--from ${sides[from].bootstrapServers} --to ${sides[to].bootstrapServers} -g mirror-${this.#random.seed} --topics ${topic}${rename}`
  }
}

t.test('success means equal logs, and the advice finishes every migration without a loss', async (t) => {
  // Each of the default seeds detects a rollback that is mistaken for a finished cutover.
  const seeds = Array.from({ length: rounds(3) }, (_, round) => chooseSeed(7) + round)
  const overlaps = new Set<string>()
  await forEachLimited(seeds, 3, async (seed) => {
    const history = new History(seed)
    await history.play().then(
      () => t.pass(`seed ${seed}`),
      (error) => t.fail(repeatRoundCommand(seed), { reason: error.stack, trace: history.trace.join('\n') }),
    )
    for (const side of history.overlaps) overlaps.add(side)
  })
  if (seeds.length > 1)
    t.strictSame([...overlaps].sort(), ['new', 'old'], 'commands overlapped transactions on both sides')
})
