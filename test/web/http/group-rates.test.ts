/** A group's rates must be steady even though clients commit in steps and leaders sometimes do not respond. */
import t from 'tap'
import { catchUpMs, GroupRates, type Rates } from '../../../lib/web/http/live/group-rates.ts'

/**
 * Simulates one partition that receives 40 records per second, and an idle one whose end offset is sometimes unknown.
 */
function ratesOf(consumedPerSecond: number, isSilentAt: (second: number) => boolean = () => false): readonly Rates[] {
  const rates = new GroupRates()
  return Array.from({ length: 90 }, (_, second) => {
    const committed = 10_000 + Math.floor(second / 5) * 5 * consumedPerSecond
    const still = { topic: 'orders', partition: 1, committed: 5000, end: isSilentAt(second) ? null : 9000 }
    return rates.add([{ topic: 'orders', partition: 0, committed, end: 20_000 + second * 40 }, still], second * 1000)
  })
}

t.test('reports steady rates for a client that commits every five seconds', async (t) => {
  const [slow, fast] = [ratesOf(33), ratesOf(60)]
  const unknown = { consumedPerSecond: null, producedPerSecond: null }
  t.strictSame(slow.slice(0, 30), Array(30).fill(unknown), 'rates are unknown for the first 30 seconds')
  t.strictSame(slow.slice(30), Array(60).fill({ consumedPerSecond: 33, producedPerSecond: 40 }))
  t.strictSame(
    [...new Set(slow.map((rate) => catchUpMs(1000, rate)))],
    [null],
    'a slow consumer never appears to catch up',
  )
  t.strictSame([...new Set(fast.slice(30).map((rate) => catchUpMs(1000, rate)))], [50_000])
})

t.test('the reported produce rate stays steady after a leader was temporarily unresponsive', async (t) => {
  const rates = ratesOf(33, (second) => second > 20 && second < 40)
  t.strictSame([...new Set(rates.slice(30).map(({ producedPerSecond }) => producedPerSecond))], [40])
})
