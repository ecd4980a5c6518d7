/** A preload that shifts the wall clock of a process by SHIFT_MS. */
const [RealDate, shiftMs] = [Date, Number(process.env.SHIFT_MS)]
globalThis.Date = class extends RealDate {
  constructor(...args) {
    super(...(args.length === 0 ? [RealDate.now() + shiftMs] : args))
  }

  static now = () => RealDate.now() + shiftMs
  static [Symbol.hasInstance] = (value) => value instanceof RealDate
}
