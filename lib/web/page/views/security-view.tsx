/** The users and the ACLs of the cluster. */
import type { User } from '../../../client/admin/users.ts'
import type { Acl } from '../../../common/acls.ts'
import { usePolled } from '../parts/action.tsx'
import { Badge } from '../parts/badge.tsx'
import { Card, Empty, Loading, View } from '../parts/layout.tsx'
import { useSearch } from '../parts/search.tsx'
import { type Column, Table } from '../parts/table.tsx'
import { count, plural } from '../parts/text.ts'
import { useWatch } from '../store.ts'

const refreshMs = 5000

const keyOf = (acl: Acl): string =>
  [acl.principal, acl.resourceType, acl.resourceName, acl.operation, acl.permission, acl.patternType, acl.host].join(
    ' ',
  )

/** The lists of users and ACLs. One search field filters both. */
export function SecurityView() {
  useWatch({})
  const users = usePolled<{ readonly users: readonly User[] }>('/api/users', refreshMs)
  const acls = usePolled<{ readonly enabled: boolean; readonly acls: readonly Acl[] }>('/api/acls', refreshMs)
  const { field, matchesSearch } = useSearch('users and ACLs')
  const [allUsers, allAcls] = [users.data?.users ?? [], acls.data?.acls ?? []]
  const aclCount = ({ name }: User): number | undefined =>
    acls.data?.acls.filter(({ principal }) => principal === `User:${name}`).length
  return (
    <View
      title="Security"
      summary={users.data && acls.data && `${plural(allUsers.length, 'user')}, ${plural(allAcls.length, 'ACL')}`}
    >
      <div class="toolbar">{field}</div>
      <Card title="Users" aside={<small>Users with a SCRAM password</small>}>
        <Loading state={users} />
        {users.data?.users.length === 0 && (
          <Empty icon="groups" title="No users">
            Create one with <code>samsa user create app</code>.
          </Empty>
        )}
        {allUsers.length > 0 && (
          <Table
            label="Users"
            rows={allUsers.filter(({ name }) => matchesSearch(name))}
            keyOf={({ name }) => name}
            columns={[
              { title: 'User', cell: ({ name }) => <b>{name}</b> },
              { title: 'Mechanisms', isWide: true, cell: ({ mechanisms }) => mechanisms.join(', ') },
              {
                title: 'ACLs',
                isNumber: true,
                hint: 'The ACLs that name this user',
                cell: (user) => count(aclCount(user)),
              },
            ]}
          />
        )}
      </Card>
      <Card title="ACLs" aside={<small>Super users need no ACLs</small>}>
        <Loading state={acls} />
        {acls.data?.enabled === false && (
          <Empty icon="security" title="Authorization is disabled">
            Every client may do everything, because <code>authorizer.class.name</code> is not set.
          </Empty>
        )}
        {acls.data?.enabled === true && allAcls.length === 0 && (
          <Empty icon="security" title="No ACLs">
            Create one with <code>samsa acl allow app to write orders</code>.
          </Empty>
        )}
        {allAcls.length > 0 && (
          <Table
            label="ACLs"
            rows={allAcls.filter((acl) => matchesSearch(keyOf(acl))).sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))}
            keyOf={keyOf}
            columns={aclColumns}
          />
        )}
      </Card>
    </View>
  )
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
