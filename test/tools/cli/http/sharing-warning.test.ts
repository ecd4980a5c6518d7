import t from 'tap'
import { sharingWarning } from '../../../../lib/tools/cli/http/http.ts'

t.test('a console that shares its credentials with the network says so', async (t) => {
  const warns = (flags) => sharingWarning({ host: '0.0.0.0', ...flags }, 'URL') !== undefined
  t.strictSame([{ profile: 'p' }, { commandConfig: 'f' }, { withProfile: ['p'] }].map(warns), [true, true, true])
  t.strictSame([{}, { profile: 'p', login: true }, { profile: 'p', host: '127.0.0.1' }].map(warns), [
    false,
    false,
    false,
  ])
})
