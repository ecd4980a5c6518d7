/** The login form. */
import type { Connection } from '../live/connection.ts'
import { Brand } from '../parts/sidebar.tsx'
import { fieldOf } from '../parts/text.ts'
import { Title } from '../parts/title.tsx'
import { ClusterChoice } from '../parts/cluster-choice.tsx'
import { consoleSettings } from '../console.ts'

/** Asks for a user name and password. `isWrong` is set if the previous credentials were rejected. */
export function LoginView({ connection, isWrong }: { readonly connection: Connection; readonly isWrong: boolean }) {
  const logIn = (event: SubmitEvent): void => {
    event.preventDefault()
    const fields = new FormData(event.currentTarget as HTMLFormElement)
    connection.logIn(fieldOf(fields, 'user'), fieldOf(fields, 'password'))
  }
  return (
    <main class="login card">
      <Brand />
      <ClusterChoice view="overview" />
      <Title>Log in</Title>
      <p class="quiet">
        Use the credentials of a cluster user.{' '}
        {consoleSettings === undefined && (
          <>
            <code>samsa user settings admin --for page</code> prints a URL that logs you in.
          </>
        )}
      </p>
      <form class="fields" onSubmit={logIn}>
        <label>
          User <input name="user" autocomplete="username" autocapitalize="none" required />
        </label>
        <label>
          Password <input name="password" type="password" autocomplete="current-password" required />
        </label>
        <button class="primary">Log in</button>
      </form>
      {isWrong && (
        <p class="problem" role="alert">
          Wrong user name or password.
        </p>
      )}
    </main>
  )
}
