/** The dialogs that create and delete users and ACLs. */
import { useState } from 'preact/hooks'
import type { User } from '../../../client/admin/users.ts'
import { type Acl, anyName, anyUser, clusterName, operationCodes } from '../../../common/acls.ts'
import { type Change, ChangeButton, Select } from '../parts/change-form.tsx'
import { plural } from '../parts/text.ts'
import { store } from '../store.ts'

/** The current users and ACLs, and a function that reloads them. */
export interface Security {
  readonly users: readonly User[]
  readonly acls: readonly Acl[]
  readonly done: () => void
}

/** Returns a string that identifies an ACL. */
export function aclKey(acl: Acl): string {
  const { principal, resourceType, resourceName, operation, permission, patternType, host } = acl
  return [principal, resourceType, resourceName, operation, permission, patternType, host].join(' ')
}

/** Returns the ACLs that name a user. */
export function aclsOf(acls: readonly Acl[], user: string): readonly Acl[] {
  return acls.filter(({ principal }) => principal === `User:${user}`)
}

/** Creates a user, or changes the password of `user`. */
export function SetPassword({
  user,
  security: { users, acls, done },
}: {
  readonly user?: string
  readonly security: Security
}) {
  const plan = (field: (name: string) => string): Change => {
    const name = user ?? field('name').trim()
    const preview = users.some((other) => other.name === name) ? (
      <p>
        This replaces the password of the existing user <b>{name}</b>. Clients with the old password can no longer
        authenticate.
      </p>
    ) : (
      <p>
        This creates the user <b>{name}</b> for SCRAM-SHA-256 and SCRAM-SHA-512. The user has{' '}
        {plural(aclsOf(acls, name).length, 'ACL')}.
      </p>
    )
    return {
      preview,
      apply: () => store.connection?.request('POST', '/api/users', { name, password: field('password') }),
    }
  }
  const labels =
    user === undefined ? { title: 'New user' } : { title: `Change password of ${user}`, text: 'Change password' }
  return (
    <ChangeButton {...labels} verb="Save" plan={plan} done={done}>
      {user === undefined && (
        <label>
          Name <input name="name" required autocomplete="off" />
        </label>
      )}
      <label>
        Password <input name="password" type="password" required autocomplete="new-password" />
      </label>
    </ChangeButton>
  )
}

/** Deletes a user. */
export function DeleteUser({ user, security: { acls, done } }: { readonly user: string; readonly security: Security }) {
  const kept = aclsOf(acls, user).length
  const plan = (): Change => ({
    preview: (
      <p>
        This deletes the user <b>{user}</b>, whose clients can then no longer authenticate.
        {kept > 0 && ` It keeps the user's ${plural(kept, 'ACL')}, which would apply to a new user with this name.`}
      </p>
    ),
    apply: () => store.connection?.request('DELETE', `/api/users/${encodeURIComponent(user)}`),
  })
  return <ChangeButton title={`Delete user ${user}`} text="Delete" verb="Delete user" plan={plan} done={done} />
}

const resourceNames = { topic: 'topic', group: 'group', transactionalId: 'transactional id', cluster: 'cluster' }

/** Describes an ACL, as in `allows User:app the operation "read" on the topic "orders"`. */
function effectOf({ principal, permission, operation, resourceType, resourceName, patternType, host }: Acl): string {
  const type = resourceType === 'transactionalId' ? resourceNames[resourceType] : resourceType
  const named = resourceName === anyName ? `every ${type}` : `the ${type} "${resourceName}"`
  const resource = patternType === 'prefixed' ? `every ${type} whose name starts with "${resourceName}"` : named
  return [
    permission === 'allow' ? 'allows' : 'denies',
    principal === anyUser ? 'every user' : principal,
    operation === 'all' ? 'all operations' : `the operation "${operation}"`,
    `on ${resourceType === 'cluster' ? 'the cluster' : resource}${host === anyName ? '' : `, from the host ${host}`}`,
  ].join(' ')
}

function planAcl(field: (name: string) => string, { users, acls }: Security): Change {
  const [user, isCluster] = [field('user').trim(), field('resourceType') === 'cluster']
  const acl = {
    principal: user.includes(':') ? user : `User:${user}`,
    permission: field('permission'),
    operation: field('operation'),
    resourceType: field('resourceType'),
    patternType: isCluster ? 'literal' : field('patternType'),
    resourceName: isCluster ? clusterName : field('resourceName').trim(),
    host: field('host').trim() || anyName,
  } as Acl
  if (acls.some((other) => aclKey(other) === aclKey(acl)))
    return { preview: <p>This ACL already exists.</p>, apply: undefined }
  const isUnknown = acl.principal !== anyUser && !users.some(({ name }) => `User:${name}` === acl.principal)
  const preview = (
    <>
      <p>The new ACL {effectOf(acl)}.</p>
      {acl.permission === 'deny' && <p>It takes precedence over all ACLs that allow the operation.</p>}
      {isUnknown && (
        <p class="caution">
          {acl.principal} has no SCRAM password. Check the name, unless the user authenticates in another way.
        </p>
      )}
    </>
  )
  return { preview, apply: () => store.connection?.request('POST', '/api/acls', acl) }
}

/** Creates an ACL. */
export function NewAcl({ security }: { readonly security: Security }) {
  const [type, setType] = useState('topic')
  return (
    <ChangeButton title="New ACL" verb="Create ACL" plan={(field) => planAcl(field, security)} done={security.done}>
      <label>
        User <input name="user" required placeholder="app, or * for all" autocomplete="off" />
      </label>
      <label>
        Host <input name="host" placeholder="any" />
      </label>
      <Select label="Permission" name="permission" options={['allow', 'deny']} />
      <Select label="Operation" name="operation" value="read" options={Object.keys(operationCodes)} />
      <Select
        label="Resource type"
        name="resourceType"
        value={type}
        onChange={setType}
        options={Object.entries(resourceNames)}
      />
      {type !== 'cluster' && (
        <>
          <Select
            label="Pattern"
            name="patternType"
            options={[
              ['literal', 'exact name'],
              ['prefixed', 'prefix'],
            ]}
          />
          <label class="full">
            Resource name <input name="resourceName" required placeholder="orders, or * for all" />
          </label>
        </>
      )}
    </ChangeButton>
  )
}

/** Deletes an ACL. */
export function DeleteAcl({ acl, done }: { readonly acl: Acl; readonly done: () => void }) {
  const plan = (): Change => ({
    preview: <p>This deletes the ACL that {effectOf(acl)}.</p>,
    apply: () => store.connection?.request('DELETE', '/api/acls', acl),
  })
  return <ChangeButton title="Delete ACL" text="Delete" verb="Delete ACL" plan={plan} done={done} />
}
