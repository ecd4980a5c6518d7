/** The users and the ACLs of the cluster. */
import type { User } from '../../../client/admin/users.ts'
import type { Acl } from '../../../common/acls.ts'
import { usePolled, useReload } from '../parts/action.tsx'
import { Badge } from '../parts/badge.tsx'
import { Card, Empty, Loading, View } from '../parts/layout.tsx'
import { useSearch } from '../parts/search.tsx'
import { type Column, Table } from '../parts/table.tsx'
import { count, plural } from '../parts/text.ts'
import { useWatch } from '../store.ts'
import { aclKey, aclsOf, DeleteAcl, DeleteUser, NewAcl, type Security, SetPassword } from './security-changes.tsx'
import { profileFlag } from '../console.ts'

const refreshMs = 5000

/** The lists of users and ACLs. One search field filters both. */
export function SecurityView() {
  useWatch({})
  const [version, done] = useReload()
  const users = usePolled<{ readonly users: readonly User[] }>('/api/users', refreshMs, version)
  const acls = usePolled<{ readonly enabled: boolean; readonly acls: readonly Acl[] }>('/api/acls', refreshMs, version)
  const { field, matchesSearch } = useSearch('users and ACLs')
  const [allUsers, allAcls] = [users.data?.users ?? [], acls.data?.acls ?? []]
  const security = { users: allUsers, acls: allAcls, done }
  const actions = (
    <>
      {users.data && <SetPassword security={security} />}
      {acls.data?.enabled === true && <NewAcl security={security} />}
    </>
  )
  const summary = users.data && acls.data && `${plural(allUsers.length, 'user')}, ${plural(allAcls.length, 'ACL')}`
  return (
    <View title="Security" summary={summary} actions={actions}>
      <div class="toolbar">{field}</div>
      <Card title="Users" aside={<small>Users with a SCRAM password</small>}>
        <Loading state={users} />
        {users.data?.users.length === 0 && (
          <Empty icon="groups" title="No users">
            Create one with "New user", or run <code>samsa user create app{profileFlag}</code>.
          </Empty>
        )}
        {allUsers.length > 0 && (
          <Table
            label="Users"
            rows={allUsers.filter(({ name }) => matchesSearch(name))}
            keyOf={({ name }) => name}
            columns={userColumns(security, acls.data?.acls)}
          />
        )}
      </Card>
      <Card title="ACLs" aside={<small>Super users need no ACLs</small>}>
        <Loading state={acls} />
        {acls.data?.enabled === false && (
          <Empty icon="security" title="Authorization is disabled">
            Every client has all permissions, because <code>authorizer.class.name</code> is not set.
          </Empty>
        )}
        {acls.data?.enabled === true && allAcls.length === 0 && (
          <Empty icon="security" title="No ACLs">
            Create one with "New ACL", or run <code>samsa acl allow app to write orders{profileFlag}</code>.
          </Empty>
        )}
        {allAcls.length > 0 && (
          <Table
            label="ACLs"
            rows={allAcls.filter((acl) => matchesSearch(aclKey(acl))).sort((a, b) => (aclKey(a) < aclKey(b) ? -1 : 1))}
            keyOf={aclKey}
            columns={[...aclColumns, { title: 'Actions', cell: (acl) => <DeleteAcl acl={acl} done={done} /> }]}
          />
        )}
      </Card>
    </View>
  )
}

function userColumns(security: Security, acls: readonly Acl[] | undefined): readonly Column<User>[] {
  return [
    { title: 'User', cell: ({ name }) => <b>{name}</b> },
    { title: 'Mechanisms', isWide: true, cell: ({ mechanisms }) => mechanisms.join(', ') },
    {
      title: 'ACLs',
      isNumber: true,
      hint: 'The ACLs that name this user',
      cell: ({ name }) => count(acls && aclsOf(acls, name).length),
    },
    {
      title: 'Actions',
      cell: ({ name }) => (
        <>
          <SetPassword user={name} security={security} /> <DeleteUser user={name} security={security} />
        </>
      ),
    },
  ]
}

const aclColumns: readonly Column<Acl>[] = [
  { title: 'Principal', sortBy: ({ principal }) => principal, cell: ({ principal }) => <b>{principal}</b> },
  {
    title: 'Permission',
    sortBy: ({ permission }) => permission,
    cell: ({ permission }) => <Badge tone={permission === 'allow' ? 'good' : 'bad'}>{permission}</Badge>,
  },
  { title: 'Operation', sortBy: ({ operation }) => operation, cell: ({ operation }) => operation },
  {
    title: 'Resource',
    sortBy: ({ resourceName }) => resourceName,
    cell: ({ resourceName }) => <code>{resourceName}</code>,
  },
  { title: 'Resource type', sortBy: ({ resourceType }) => resourceType, cell: ({ resourceType }) => resourceType },
  { title: 'Pattern', cell: ({ patternType }) => patternType },
  { title: 'Host', cell: ({ host }) => (host === '*' ? 'any' : host) },
]
